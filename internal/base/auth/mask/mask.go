// Package mask removes the values of a job's secrets from text that people will see: logs, errors and reports. It guards against accidents,
// not against a job that wants to reveal them. This package is not an API.
package mask

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"
)

const (
	// Variable lists the variables of a job's process that hold secrets, separated by commas.
	// It does not begin with FLETCH_, because it is no setting.
	Variable = "_FLETCH_SECRETS"
	// OutputsVariable is set if fletch run masks a job's standard output and error. Its value is the descriptor of the
	// real standard output, and the next one is the real standard error.
	OutputsVariable = "_FLETCH_OUTPUTS_FD"
	// MinBytes is the size of the shortest secret. Shorter ones would match all over a log.
	MinBytes = 4
	// fragmentBytes is the size of the fragments that are looked for. Text may be cut, split into lines or partly escaped before it arrives here, so
	// looking for whole values would miss too much.
	fragmentBytes = 8

	replacement = "***"
)

// Mask knows the secrets of a job. It is safe for concurrent use. A nil Mask changes nothing.
type Mask struct {
	fragments map[uint64]bool
	filter    [1 << 16]bool // by slot: there may be such a fragment; it saves most lookups
	short     []string      // forms that are shorter than a fragment
	forms     string        // all of them, one on each line
}

func slot(fragment uint64) uint16 { return uint16(fragment * 0x9e3779b97f4a7c15 >> 48) }

// New returns a mask for secrets, each in the form NAME=value. It is nil if there are none.
func New[T string | []byte](secrets []T) *Mask {
	if len(secrets) == 0 {
		return nil
	}
	m := &Mask{fragments: map[uint64]bool{}}
	var all []string
	for _, secret := range secrets {
		_, value, _ := strings.Cut(string(secret), "=")
		all = append(all, forms(value)...)
	}
	for _, form := range all {
		m.add(form)
	}
	m.forms = strings.Join(all, "\n")
	return m
}

// Own returns the mask for the secrets in this process's environment.
var Own = sync.OnceValue(func() *Mask {
	var secrets []string
	for name := range strings.FieldsFuncSeq(os.Getenv(Variable), func(r rune) bool { return r == ',' }) {
		secrets = append(secrets, name+"="+os.Getenv(name))
	}
	return New(secrets)
})

// Names returns Variable with its value for secrets, which have the form NAME=value.
func Names[T string | []byte](secrets []T) string {
	var names []string
	for _, secret := range secrets {
		name, _, _ := strings.Cut(string(secret), "=")
		names = append(names, name)
	}
	return Variable + "=" + strings.Join(names, ",")
}

// forms returns the ways in which programs commonly print a value.
func forms(value string) []string {
	unquoted := func(s string) string { return s[1 : len(s)-1] }
	encoded, _ := json.Marshal(value) //nolint:errcheck // a string can't fail
	all := []string{value, url.QueryEscape(value), url.PathEscape(value), unquoted(strconv.Quote(value)), unquoted(string(encoded))}
	for line := range strings.Lines(value) { // logs are masked line by line, and a line may be shorter than a fragment
		all = append(all, strings.TrimSpace(line))
	}
	for skip := range min(3, len(value)) { // in base64, such as that of basic authentication, it may begin anywhere in a group of three bytes
		groups := []byte(value[skip : skip+(len(value)-skip)/3*3])
		all = append(all, base64.StdEncoding.EncodeToString(groups), base64.URLEncoding.EncodeToString(groups))
	}
	return all
}

func (m *Mask) add(form string) {
	if len(form) >= MinBytes && len(form) < fragmentBytes {
		m.short = append(m.short, form)
	}
	for b := []byte(form); len(b) >= fragmentBytes; b = b[1:] {
		fragment := binary.BigEndian.Uint64(b)
		m.fragments[fragment], m.filter[slot(fragment)] = true, true
	}
}

// Text returns s with *** in place of each secret, and of each fragment of one that has at least eight bytes. Lines stay lines, and valid UTF-8 stays valid.
func (m *Mask) Text(s string) string {
	if m == nil {
		return s
	}
	return Replace(s, m.find(s), 0)
}

// Replace returns s from an offset on, with *** for each run of hidden bytes that begins there or later.
func Replace(s string, hidden []bool, offset int) string {
	if hidden == nil {
		return s[offset:]
	}
	var out strings.Builder
	for i := offset; i < len(s); i++ {
		if !hidden[i] {
			out.WriteByte(s[i])
		} else if i == 0 || !hidden[i-1] {
			out.WriteString(replacement)
		}
	}
	return out.String()
}

// find marks the bytes of s that must be hidden, in whole characters. It returns nil if there are none.
func (m *Mask) find(s string) (hidden []bool) {
	hide := func(from, to int) {
		if hidden == nil {
			hidden = make([]bool, len(s))
		}
		for first := max(from-utf8.UTFMax+1, 0); from > first && !utf8.RuneStart(s[from]); {
			from--
		}
		for last := min(to+utf8.UTFMax-1, len(s)); to < last && !utf8.RuneStart(s[to]); {
			to++
		}
		for ; from < to; from++ {
			hidden[from] = s[from] != '\n'
		}
	}
	var fragment uint64
	for i := range len(s) {
		if fragment = fragment<<8 | uint64(s[i]); i >= fragmentBytes-1 && m.filter[slot(fragment)] && m.fragments[fragment] {
			hide(i+1-fragmentBytes, i+1)
		}
	}
	for _, form := range m.short {
		for from := 0; ; from++ {
			n := strings.Index(s[from:], form)
			if n < 0 {
				break
			}
			from += n
			hide(from, from+len(form))
		}
	}
	return hidden
}

// Counters returns counters with masked names. If two names become equal, their values are added.
func (m *Mask) Counters(counters map[string]int64) map[string]int64 {
	if m == nil || len(counters) == 0 {
		return counters
	}
	masked := make(map[string]int64, len(counters))
	for name, n := range counters {
		masked[m.Text(name)] += n
	}
	return masked
}
