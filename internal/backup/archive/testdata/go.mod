// This file keeps the fixtures out of the module that users download.
module github.com/escapement-go/scheduler/internal/backup/archive/testdata

go 1.26.0
