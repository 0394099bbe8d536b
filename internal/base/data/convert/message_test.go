package convert_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/local"
)

// The tests of this package must not import engine/protobuf.
func TestMessageNeedsTheImport(t *testing.T) {
	_, err := local.Collect(t.Context(), jsonio.Read[*emptypb.Empty](engine.NewJob("read"), t.TempDir()))
	if !strings.Contains(fmt.Sprint(err), `import _ "fletch/engine/protobuf"`) {
		t.Errorf("error %v, want one that names the import", err)
	}
}
