// This file keeps the fixtures out of the module that users download.
module github.com/escapement-go/scheduler/recovery/testdata

go 1.26.0
