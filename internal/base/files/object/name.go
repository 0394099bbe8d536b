package object

import (
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/fileref"
)

// name is the name of an object, of all objects below a prefix, or a glob: scheme://bucket/key?option=value. The key is written as it is, not
// as in a URL. So a question mark belongs to the key, unless only options follow.
type name struct {
	scheme, bucket, key string
	options             string // as url.Values.Encode returns them
}

// parse takes a name apart. options are the names of the options that the store knows.
func parse(text string, options []string) (name, error) {
	scheme, rest, _ := strings.Cut(text, "://")
	n := name{scheme: scheme}
	if i := strings.LastIndexByte(rest, '?'); i >= 0 {
		values, err := url.ParseQuery(rest[i+1:])
		if err == nil && only(values, options) {
			rest, n.options = rest[:i], values.Encode()
		} else if wrong := misspelt(values, options); wrong != "" {
			return name{}, fault.Permanentf("%s://%s has no option %s: its options are %s", scheme, rest[:i], wrong, strings.Join(options, ", "))
		}
	}
	n.bucket, n.key, _ = strings.Cut(rest, "/")
	if strings.Contains(n.bucket, "@") {
		return name{}, fault.Permanentf("a name that begins with %s:// may not contain credentials, because it is stored with the job and shown to others: "+
			"put them where the store's own tools find them, such as variables of the environment", scheme)
	}
	if n.bucket == "" || strings.ContainsAny(n.bucket, `*?[]{}\ `) {
		return name{}, fault.Permanentf("%s: name a bucket, as in %s://bucket/dir", text, scheme)
	}
	return n, nil
}

func only(values url.Values, known []string) bool {
	for option := range values {
		if !slices.Contains(known, option) {
			return false
		}
	}
	return len(values) > 0
}

// misspelt returns an option that is not among those that the store knows, if another one, a URL or its spelling shows that the values are meant
// as options.
func misspelt(values url.Values, known []string) (wrong string) {
	meant := false
	for option := range values {
		if slices.Contains(known, option) {
			meant = true
		} else {
			meant, wrong = meant || strings.Contains(values.Get(option), "://") || resembles(option, known), option
		}
	}
	if !meant || len(known) == 0 {
		return ""
	}
	return wrong
}

// resembles reports whether a word has the letters of a known option, in any order and case, except for at most one more and one fewer.
func resembles(word string, known []string) bool {
	return slices.ContainsFunc(known, func(option string) bool {
		surplus, missing := strings.ToLower(word), 0
		for _, letter := range option {
			before, after, found := strings.Cut(surplus, string(letter))
			if surplus = before + after; !found {
				missing++
			}
		}
		return missing <= 1 && len(surplus) <= 1
	})
}

// String returns the name without its options.
func (n name) String() string {
	if n.isPath() {
		return filepath.Join(n.bucket, n.key)
	}
	return n.scheme + "://" + n.bucket + "/" + n.key
}

// isPath reports whether the name is that of a file. Its bucket is a directory then: see InDirectory.
func (n name) isPath() bool { return n.scheme == "" }

// with returns the name of another key in the same bucket.
func (n name) with(key string) name {
	n.key = key
	return n
}

// listed takes apart what Find has returned.
func listed(path, stamp string) (n name, version string, err error) {
	n, err = parse(path, nil)
	if n.options, version = fileref.ParseStamp(stamp); strings.HasPrefix(version, fileref.ImmutableVersion) {
		version = ""
	}
	return n, version, err
}
