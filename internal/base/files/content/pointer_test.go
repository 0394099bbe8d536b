package content

import (
	"fmt"
	"strings"
	"testing"
)

func TestPointerError(t *testing.T) {
	lfs := "version https://git-lfs.github.com/spec/v1\noid sha256:" + strings.Repeat("5e", 32) + "\nsize 1234\n"
	for _, c := range []struct{ text, want string }{
		{lfs, "git lfs pull"},
		{strings.ReplaceAll(lfs, "\n", "\r\n"), "git lfs pull"},
		{strings.Replace(lfs, "oid", "ext-0-crypt sha256:ab\noid", 1), "git lfs pull"},
		{"/annex/objects/SHA256E-s12--5e5e.csv\n", "git annex get"},
		{"../.git/annex/objects/Xk/2p/MD5E-s12--5e.csv/MD5E-s12--5e.csv", "git annex get"},
		{lfs + "is what a pointer looks like\n", "<nil>"},
		{"/annex/objects/list.txt\n", "<nil>"},
	} {
		if err := PointerError("a", []byte(c.text)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q: got %v, want %q", c.text, err, c.want)
		}
	}
}
