// Command gen generates Go and Python code from workers.proto. It uses protocompile
// and the plugins pinned in its module, so protoc is not required.
package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/pluginpb"
)

const (
	// file is the path under which the protocol is registered. Protobuf's registry is global
	// and keyed by path, so a bare name would collide with an application's own file.
	file = "escapement/v1/workers.proto"
	dir  = ".." // source and output directory
)

// source resolves file to the source in dir.
var source = &protocompile.SourceResolver{Accessor: func(name string) (io.ReadCloser, error) {
	if name != file {
		return nil, fs.ErrNotExist
	}
	return os.Open(filepath.Join(dir, path.Base(file)))
}}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "gen:", err)
		os.Exit(1)
	}
}

func run() error {
	compiler := protocompile.Compiler{
		Resolver:       source,
		SourceInfoMode: protocompile.SourceInfoStandard, // for the comments
	}
	files, err := compiler.Compile(context.Background(), file)
	if err != nil {
		return err
	}

	request, err := proto.Marshal(&pluginpb.CodeGeneratorRequest{
		FileToGenerate: []string{file},
		Parameter:      proto.String("paths=source_relative"),
		ProtoFile:      []*descriptorpb.FileDescriptorProto{files[0].(linker.Result).FileDescriptorProto()},
	})
	if err != nil {
		return err
	}
	for _, plugin := range []string{"protoc-gen-go", "protoc-gen-go-grpc"} {
		if err := generate(plugin, request); err != nil {
			return fmt.Errorf("%s: %w", plugin, err)
		}
	}
	return generatePython()
}

func generate(plugin string, request []byte) error {
	tool := exec.Command("go", "tool", plugin)
	tool.Stdin, tool.Stderr = bytes.NewReader(request), os.Stderr
	out, err := tool.Output()
	if err != nil {
		return err
	}

	var response pluginpb.CodeGeneratorResponse
	if err := proto.Unmarshal(out, &response); err != nil {
		return err
	}
	if response.Error != nil {
		return fmt.Errorf("%s", response.GetError())
	}
	for _, f := range response.File {
		if err := os.WriteFile(filepath.Join(dir, path.Base(f.GetName())), []byte(f.GetContent()), 0o644); err != nil {
			return err
		}
	}
	return nil
}
