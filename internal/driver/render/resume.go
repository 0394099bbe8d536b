package render

import (
	"regexp"
	"strings"

	"fletch/internal/base/text/terminal"
)

var plainWord = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./-]+$`)

// ResumeHint returns the lines that tell a user the command that resumes a failed job, quoted for a shell.
func ResumeHint(command []string) string {
	words := make([]string, len(command))
	for i, word := range command {
		if words[i] = word; !plainWord.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return "\nthis resumes the job, unless another run has taken it over:\n  " + terminal.Line(strings.Join(words, " ")) + "\n"
}
