// Handshakes take a fifth of these tests' time, and a third of that is a part of them that no test here is about.
//go:debug tlsmlkem=0

package cluster_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
