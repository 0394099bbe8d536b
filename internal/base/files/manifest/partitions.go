package manifest

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"fletch/fault"
	"fletch/internal/base/plan/where"
)

var sparkPartForm = regexp.MustCompile(`^\.?part-.*[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// IsSparkPart reports whether a file name is that of one of Spark's parts or their checksums, which contain a UUID.
func IsSparkPart(name string) bool { return sparkPartForm.MatchString(name) }

// FilesIn returns those of an output's files that go when some partitions are replaced. It fails if another file would
// leave old rows there.
//
// A part that the manifest does not name goes only if no program uses its name again. Otherwise a late clean-up could
// delete a new file, and a reader could not tell the two apart.
func (m Manifest) FilesIn(partitions, files []string) (replaced []string, _ error) {
	isReplaced, spellings := map[string]bool{}, map[string]string{}
	for _, partition := range partitions {
		isReplaced[partition] = true
		spellings[normalized(partition)] = partition
	}
	named := m.PartSet()
	for _, name := range slices.Sorted(slices.Values(files)) {
		dir, base := path.Dir(name), path.Base(name)
		isPart := named[name] || IsOwn(base) || IsSparkPart(base)
		isHidden := strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_")
		if isPart && isReplaced[dir] {
			replaced = append(replaced, name)
		} else if !named[name] && !isHidden {
			if err := checkOutside(name, spellings); err != nil {
				return nil, err
			}
		}
	}
	return replaced, nil
}

// checkOutside returns an error if a file has rows of a replaced partition. spellings has these by normalized name.
func checkOutside(name string, spellings map[string]string) error {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		switch partition := spellings[normalized(dir)]; partition {
		case "":
		case dir:
			return fault.Permanentf("the job replaces the partition %s, but %q is no part that Fletch or Spark has "+
				"written there: delete that file or move it away, and run the job again", partition, name)
		default:
			return fault.Permanentf("the job replaces the partition %s, which another program has spelled %q: "+
				"rename or delete that directory, and run the job again", partition, dir)
		}
	}
	return nil
}

// normalized returns the same text for the directories to which a reader may give the same values.
func normalized(dir string) string {
	var columns []string
	for name := range strings.SplitSeq(dir, "/") {
		column, value, _ := where.Directory(name)
		if number, err := strconv.ParseInt(value, 10, 64); err == nil {
			value = strconv.FormatInt(number, 10)
		} else if where.MayBeNull(value) {
			value = where.NullDirectory
		} else if lower := strings.ToLower(value); lower == "true" || lower == "false" {
			value = lower
		}
		columns = append(columns, strings.ToLower(column)+"="+strconv.Quote(value))
	}
	return strings.Join(columns, "/")
}
