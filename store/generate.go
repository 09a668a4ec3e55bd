package store

//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_spec.go -unexported -io=false -tests=false -o model_spec_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_run.go -io=false -tests=false -o model_run_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_schedule.go -io=false -tests=false -o model_schedule_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file command.go -io=false -tests=false -o command_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file result.go -io=false -tests=false -o result_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file flush.go -io=false -tests=false -o flush_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_node.go -io=false -tests=false -o model_node_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_step.go -io=false -tests=false -o model_step_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_record.go -io=false -tests=false -o model_record_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_audit.go -unexported -io=false -tests=false -o model_audit_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file clock_leap.go -io=false -tests=false -o clock_leap_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_queue.go -unexported -io=false -tests=false -o model_queue_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_wait.go -io=false -tests=false -o model_wait_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_update.go -io=false -tests=false -o model_update_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_task.go -io=false -tests=false -o model_task_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_stream.go -io=false -tests=false -o model_stream_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_crash.go -io=false -tests=false -o model_crash_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_quarantine.go -io=false -tests=false -o model_quarantine_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_exit.go -io=false -tests=false -o model_exit_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_kept_result.go -io=false -tests=false -o model_kept_result_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_site.go -io=false -tests=false -o model_site_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_period.go -io=false -tests=false -o model_period_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file model_independent_run.go -io=false -tests=false -o model_independent_run_gen.go
//go:generate go run github.com/tinylib/msgp@v1.6.5 -file legacy.go -io=false -tests=false -o legacy_gen.go
