package journal

import (
	"fmt"
	"regexp"
	"strings"
)

// maxArgumentBytes limits the arguments in a journal.
const maxArgumentBytes = 16 << 10

var (
	secretName = regexp.MustCompile(`(?i)passw|passphrase|secret|credential|authorization|cookie|signature|webhook|` +
		`(token|keys?|pass|pwd|auth)($|[^a-z])|(^|[^a-z])(pw|sig|pat|jwt|sas|salt|creds|bearer)($|[^a-z])`)
	harmlessName = regexp.MustCompile(`(?i)(file|path|dir|column|(sort|join|group|partition|primary).?keys?)$`)
	// assignment matches a name before its value: in a flag, a DSN, a header or JSON. After a slash, it is a directory or a host.
	assignment = regexp.MustCompile(`(/?[\w.-]+)["']?\s*[=:]\s*`)
	// secretValues match secrets by their form. The two groups are the text around the secret.
	secretValues = []*regexp.Regexp{
		regexp.MustCompile(`(?is)(https?://[^?#]*[?#]).+()`),                      // a query, which may be signed
		regexp.MustCompile(`(?s)(:)/?[^/].*(@)`),                                  // a password, which may not be escaped
		regexp.MustCompile(`(?i)(https?://)[^/]+(@)`),                             // a token in place of a user
		regexp.MustCompile(`(?i)(bearer )\S+()`),                                  // a header's value
		regexp.MustCompile(`\b(sk-|gh._|github_pat_|xox.-|hf_|eyJ)[\w.-]{20,}()`), // well-known kinds of token
	}
)

// shownArguments returns a job's arguments with *** in place of what looks like a secret. In doubt it hides too much. The job's declared
// secrets need no rule, because the leader and fletch run refuse arguments that contain one.
func shownArguments(args []string) (shown []string) {
	room, isSecret := maxArgumentBytes, false
	for i, arg := range args {
		if room -= len(arg) + 1; room < 0 {
			return append(shown, fmt.Sprintf("… and %d more", len(args)-i))
		}
		if isSecret {
			shown = append(shown, "***")
		} else {
			shown = append(shown, withoutSecrets(arg))
		}
		isSecret = strings.HasPrefix(arg, "-") && !strings.Contains(arg, "=") && namesSecret(arg)
	}
	return shown
}

func namesSecret(name string) bool {
	return secretName.MatchString(name) && !harmlessName.MatchString(name)
}

// withoutSecrets masks one argument. It hides all that follows a secret's name, because only the job knows where the value ends.
func withoutSecrets(arg string) string {
	hidden := make([]bool, len(arg)) // each rule looks at the original, so that none removes what another one recognises
	hide := func(from, to int) {
		for i := from; i < to; i++ {
			hidden[i] = true
		}
	}
	for _, form := range secretValues {
		for _, at := range form.FindAllStringSubmatchIndex(arg, -1) {
			hide(at[3], at[4])
		}
	}
	for _, at := range assignment.FindAllStringSubmatchIndex(arg, -1) {
		if name := arg[at[2]:at[3]]; name[0] != '/' && namesSecret(name) {
			hide(at[1], len(arg))
			break
		}
	}
	var out strings.Builder
	for i := range len(arg) {
		if !hidden[i] {
			out.WriteByte(arg[i])
		} else if i == 0 || !hidden[i-1] {
			out.WriteString("***")
		}
	}
	return out.String()
}
