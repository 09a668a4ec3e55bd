// This file keeps the checks and their data out of the module that users download.
module github.com/escapement-go/scheduler/scripts

go 1.26.0
