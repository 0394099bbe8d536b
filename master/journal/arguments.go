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
)

// shownArguments returns a job's arguments with *** in place of what looks like a secret. In doubt it hides too much. The job's declared
// secrets need no rule, because the leader and fletch run refuse arguments that contain one.
func shownArguments(args []string) (shown []string) {
	room, flag := maxArgumentBytes, "" // the argument before, if this one may be its value
	for i, arg := range args {
		if room -= len(arg) + 1; room < 0 {
			return append(shown, fmt.Sprintf("… and %d more", len(args)-i))
		}
		shown = append(shown, withoutSecrets(flag+arg, len(flag)))
		if flag = ""; strings.HasPrefix(arg, "-") && !strings.Contains(arg, "=") {
			flag = arg + "="
		}
	}
	return shown
}

func namesSecret(name string) bool {
	return secretName.MatchString(name) && !harmlessName.MatchString(name)
}

// withoutSecrets masks an argument from an offset on. It hides all that follows a secret's name, because only the job knows where the value ends.
func withoutSecrets(arg string, offset int) string {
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
		if name[0] != '/' && !isProse && namesSecret(name) {
			hide(at[1], len(arg))
			break
		}
	}
	var out strings.Builder
	for i := offset; i < len(arg); i++ {
		if !hidden[i] {
			out.WriteByte(arg[i])
		} else if i == offset || !hidden[i-1] {
			out.WriteString("***")
		}
	}
	return out.String()
}
