//go:build !linux

package process

// ActAsInit does nothing: only Linux containers make this the first process.
func ActAsInit() {}
