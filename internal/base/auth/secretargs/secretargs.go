// Package secretargs recognises secrets in a job's arguments, by their form and by the names of flags. Masters store
// such arguments masked, and workers mask their values in what the job reports. docs/guide/security.md gives the
// limits. This package is not an API.
package secretargs

import (
	"regexp"
	"strings"

	"fletch/internal/base/auth/mask"
)

var (
	secretName = regexp.MustCompile(`(?i)passw|passphrase|secret|credential|authorization|cookie|signature|webhook|` +
		`(token|keys?|pass|pwd|auth)($|[^a-z])|(token|key|auth)(header|value|string)|(^|[^a-z])(pw|sig|pat|jwt|sas|salt|creds|bearer)($|[^a-z])`)
	harmlessName = regexp.MustCompile(`(?i)(file|path|dir|column|(sort|join|group|partition|primary).?keys?)$`)
	// assignment matches a name before its value: in a flag, a DSN, a header, JSON, a command or SQL. After a slash, it is a directory or a host.
	assignment = regexp.MustCompile(`(/?[\w.-]+)(?:[\\"'\]]*\s*[=:]\s*|(\s+))`)
	// secretValues match secrets by their form. The two groups are the text around the secret.
	secretValues = []*regexp.Regexp{
		regexp.MustCompile(`(?is)(https?://[^?#]*[?#]).+()`),                                     // a query, which may be signed
		regexp.MustCompile(`(?s)(:)/?[^/].*(@)`),                                                 // a password, which may not be escaped
		regexp.MustCompile(`(?i)((?:https?|wss?|nats)://)[^/]+(@)`),                              // a token in place of a user
		regexp.MustCompile(`((?i:bearer) |Basic )\S+()`),                                         // a header's value
		regexp.MustCompile(`(?s)(://hooks\.[^/]+/|https://\S+/webhook\w*/).+()`),                 // the path of a webhook
		regexp.MustCompile(`(?s)(PRIVATE KEY-----).+()`),                                         // PEM
		regexp.MustCompile(`(\B-(?:u|[\w-]*(?:user|login))[ =][^\s:]+:).+()`),                    // as for curl
		regexp.MustCompile(`\b(sk[-_]|gh._|github_pat_|glpat-|xox.-|hf_|AIza|eyJ)[\w.-]{20,}()`), // well-known kinds of token
	}
	// passwords match what is a secret beyond doubt. The rules above also match --key id, or a query such as ?dl=1.
	passwords = []*regexp.Regexp{
		regexp.MustCompile(`:([^/\s:@]+)@`),
		regexp.MustCompile(`(?i)(?:passw(?:or)?d|passphrase|pwd|secret|token|(?:api|access|secret).?key)=([^\s&;]+)`),
		regexp.MustCompile(`(?i)[?&](?:key|auth|pass|jwt)=([^\s&]+)`),
	}
)

// maxWordBytes is the length up to which a value, such as "postgres", may appear in other text by coincidence.
const maxWordBytes = 8

// Mask returns the arguments with *** in place of what looks like a secret. In doubt it hides too much.
func Mask(args []string) (shown []string) {
	for _, a := range parse(args) {
		shown = append(shown, mask.Replace(a.text[a.offset:], a.hidden[a.offset:], 0))
	}
	return shown
}

// Values returns what to mask in a job's logs and errors. It leaves out doubtful values that are as short as a word,
// have no digit, or are in the job's plan, because those are usually columns and paths.
func Values(args []string, plan string) (values []string) {
	for _, a := range parse(args) {
		for _, s := range a.passwords() {
			values = append(values, a.text[s.from:s.to])
		}
		for _, value := range a.hiddenParts() {
			if len(value) > maxWordBytes && strings.ContainsAny(value, "0123456789") && !strings.Contains(plan, value) {
				values = append(values, value)
			}
		}
	}
	return values
}

// Repeated returns the index of an argument whose password is also in a job's plan, or -1.
func Repeated(args []string, plan string) int {
	for i, a := range parse(args) {
		for _, s := range a.passwords() {
			if s.to-s.from <= maxWordBytes {
				s.from-- // a word counts only after the same = or :
			}
			if strings.Contains(plan, a.text[s.from:s.to]) {
				return i
			}
		}
	}
	return -1
}

// argument is one of a job's arguments. If it may be the value of a flag, text begins with that flag and "=".
type argument struct {
	text   string
	offset int    // of the argument itself in text
	hidden []bool // for each byte of text
}

// span is a range of an argument's text.
type span struct{ from, to int }

func parse(args []string) (parsed []argument) {
	flag := ""
	for _, arg := range args {
		parsed = append(parsed, argument{flag + arg, len(flag), findHidden(flag + arg)})
		if flag = ""; strings.HasPrefix(arg, "-") && !strings.Contains(arg, "=") {
			flag = arg + "="
		}
	}
	return parsed
}

// findHidden marks the bytes to hide. That is all that follows a secret's name, because only the job knows where the
// value ends.
func findHidden(arg string) []bool {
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
		name := arg[at[2]:at[3]]
		isProse := at[4] >= 0 && name[0] != '-' && !strings.HasPrefix(arg[at[1]:], "'")
		isSecret := secretName.MatchString(name) && !harmlessName.MatchString(name)
		if name[0] != '/' && !isProse && isSecret {
			hide(at[1], len(arg))
			break
		}
	}
	return hidden
}

// hiddenParts returns what Mask replaces.
func (a argument) hiddenParts() (parts []string) {
	from := a.offset
	for to := from; to <= len(a.text); to++ {
		if to < len(a.text) && a.hidden[to] {
			continue
		}
		if to > from {
			parts = append(parts, a.text[from:to])
		}
		from = to + 1
	}
	return parts
}

// passwords returns the hidden parts that are secrets beyond doubt.
func (a argument) passwords() (spans []span) {
	for _, form := range passwords {
		for _, at := range form.FindAllStringSubmatchIndex(a.text, -1) {
			if s := (span{at[2], at[3]}); a.hidden[s.from] && s.to-s.from >= mask.MinBytes {
				spans = append(spans, s)
			}
		}
	}
	return spans
}
