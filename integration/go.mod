module github.com/escapement-go/scheduler/integration

go 1.26.0

replace github.com/escapement-go/scheduler => ../
