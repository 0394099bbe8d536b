package provider

import (
	"os"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
)

func TestPutOverADirectory(t *testing.T) {
	f := LocalFolder{dir: t.TempDir()}
	must(t, os.Mkdir(f.path("name"), 0o777))
	err := f.Put(t.Context(), "name", []byte("text"))
	faulttest.Want(t, err, fault.Permanent, f.path("name"), "remove that directory")
	must(t, os.Remove(f.path("name")))
	must(t, f.Put(t.Context(), "name", []byte("text")))
}
