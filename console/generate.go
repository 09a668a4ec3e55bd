package console

// The UI is built by a separate module to keep esbuild out of users' module graphs.
//go:generate go -C ui run .
