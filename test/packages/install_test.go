//go:build machines

package packages

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"fletch"
	"fletch/test/harness"
)

// counted checks the output of the word count.
const counted = "grep -x the,369 ~/counts/part-00000.csv\n"

// commands returns the first commands below a heading of the manual.
func commands(t *testing.T, page, heading string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	harness.Must(t, err)
	block := regexp.MustCompile("(?s)\n## " + heading + "\n.*?```sh\n(.*?)```").FindSubmatch(text)
	if block == nil {
		t.Fatalf("%s has no commands below %q", page, heading)
	}
	return string(block[1])
}

// newOnlyUser adds the user who is at work in a root.
func (r *root) newOnlyUser() user {
	ann := r.newUser("ann", 4001)
	r.admin().run(time.Minute, "chown -R ann "+goCache)
	return ann
}

// host gives a user a bare clone of the last commit, with the tag of this version, and returns its URL.
func (u user) host() string {
	u.t.Helper()
	const dir = "/srv/fletch.git"
	for _, args := range [][]string{
		{"clone", "--quiet", "--bare", "--no-local", "../..", u.root.path(dir)},
		{"-C", u.root.path(dir), "tag", "--force", "v" + fletch.Version, "HEAD"},
	} {
		if out, err := exec.CommandContext(u.t.Context(), "git", args...).CombinedOutput(); err != nil {
			u.t.Fatalf("%v\n%s", err, out)
		}
	}
	u.admin().run(time.Minute, "chown -R "+u.name+" "+dir)
	return "file://" + dir
}

func TestWordCountFromArchive(t *testing.T) {
	r := newRoot(t)
	archive := r.add(made(t, ".tar.gz"))
	install := commands(t, "guide/share.md", "Install from the archive")
	r.newOnlyUser().run(timeout, "ARCHIVE="+archive+"\n"+install+counted)
}

func TestWordCountFromGit(t *testing.T) {
	ann := newRoot(t).newOnlyUser()
	ann.run(timeout, "URL="+ann.host()+"\n"+commands(t, "guide/share.md", "Install from git")+counted)
}

// TestWordCountFromHostedModule installs nothing: go.mod takes the library and the command from git.
func TestWordCountFromHostedModule(t *testing.T) {
	ann := newRoot(t).newOnlyUser()
	ann.run(timeout, strings.Join([]string{
		"URL=" + ann.host(),
		"git config --global url.$URL.insteadOf https://git.example.com/data/fletch",
		"export GOPRIVATE=git.example.com GIT_ALLOW_PROTOCOL=file:https",
		"mkdir words && cd words && go mod init words",
		"git archive --remote=$URL HEAD:examples/wordcount main.go texts | tar -x",
		commands(t, "guide/share.md", "Host one copy of Fletch for a team"),
		"go tool fletch run . --input texts --output ~/counts",
		counted,
	}, "\n"))
}
