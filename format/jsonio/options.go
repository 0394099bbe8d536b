package jsonio

import "fletch/format/source"

// Option configures how ReadWith reads files. The options of package source can be assigned to it.
type Option = source.OptionOf[options]

type options struct {
	path []string
}

// RecordsAt reads the elements of an array within an object: RecordsAt("Records") for {"Records": [...]}, and RecordsAt("data", "items")
// for {"data": {"items": [...]}}. The array may have any size. Other members are skipped, and null holds no records. A file may have
// several such objects, and arrays of them where the path expects one. The names must match exactly. An object that lacks one is a failed
// record. One task reads all of a file.
func RecordsAt(name string, more ...string) Option {
	return source.Own(func(o *options) { o.path = append([]string{name}, more...) })
}
