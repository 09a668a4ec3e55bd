// Post-quantum key exchange slows these tests down and is irrelevant to them.
//go:debug tlsmlkem=0

package cluster_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }
