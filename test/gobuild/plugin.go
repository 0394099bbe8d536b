package gobuild

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// Plugin writes the plugin of the package in a directory to a path. It calls build to do so, unless the cache has a
// plugin that the same builder has made from the same sources, in any clone. builder is the fletch that build runs.
//
// Go's build cache keeps neither the link of a plugin nor what fletch build adds, and these take seconds for each job.
// This cache keeps the latest plugin of each package.
func Plugin(dir, path, builder string, build func() error) error {
	pkg, version, err := sourceVersion(dir)
	if err != nil {
		return err
	}
	builderSum, err := checksum(builder)
	if err != nil {
		return err
	}
	cache, err := Cache()
	if err != nil {
		return err
	}
	versions := filepath.Join(cache, "plugins", url.PathEscape(pkg))
	held, err := lock(versions)
	if err != nil {
		return err
	}
	defer held.Close()

	entry := filepath.Join(versions, fmt.Sprintf("%08x-%s", builderSum, version))
	if _, err := os.Stat(entry); err == nil {
		return copyFile(entry, path)
	}
	if err := build(); err != nil {
		return err
	}
	if _, now, err := sourceVersion(dir); err != nil || now != version {
		return err // after an edit during the build, use the plugin, but don't cache it
	}
	if err := errors.Join(os.RemoveAll(versions), os.MkdirAll(versions, 0o755)); err != nil {
		return err
	}
	return store(path, entry)
}

// store copies a plugin into the cache. Not even a crash of the machine leaves an incomplete entry.
func store(path, entry string) error {
	unfinished := entry + ".new"
	if err := copyFile(path, unfinished); err != nil {
		return err
	}
	f, err := os.Open(unfinished)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(unfinished, entry)
}

// checksum returns the CRC of a program. That is enough to tell it from the previous one, and much faster than SHA-256.
func checksum(path string) (uint32, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	hash := crc32.NewIEEE()
	_, err = io.Copy(hash, f)
	return hash.Sum32(), err
}

// inputs is a template for go list. It prints a package's import path, its module's version, its directory and its
// files, with tabs between them. It leaves out the files of the standard library and of published modules.
const inputs = `{{define "names"}}{{range .}}{{"\t"}}{{.}}{{end}}{{end -}}
{{.ImportPath}}{{"\t"}}{{with .Module}}{{.Version}}{{end}}{{"\t"}}{{.Dir}}
{{- if and .Module (or .Module.Main .Module.Replace)}}
	{{- template "names" .GoFiles}}{{template "names" .IgnoredGoFiles}}{{template "names" .EmbedFiles}}
	{{- template "names" .CgoFiles}}{{template "names" .CFiles}}{{template "names" .HFiles}}{{template "names" .SFiles}}
{{- end}}`

// sourceVersion returns the import path of the package in a directory, and a hash of it and of what it imports.
// Fletch's go.mod is left to the builder's checksum, because the builder embeds it.
func sourceVersion(dir string) (pkg, version string, err error) {
	list, err := run(dir, "-C", dir, "list", "-deps", "-f", inputs)
	if err != nil {
		return "", "", err
	}
	hash := sha256.New()
	for line := range strings.SplitSeq(list, "\n") {
		fields := strings.Split(line, "\t")
		pkg = fields[0] // the package itself comes last
		fmt.Fprintln(hash, pkg, fields[1])
		for _, name := range fields[3:] {
			content, err := os.ReadFile(filepath.Join(fields[2], name))
			if err != nil {
				return "", "", err
			}
			fmt.Fprintln(hash, name, sha256.Sum256(content))
		}
	}
	return pkg, fmt.Sprintf("%x", hash.Sum(nil)), nil
}

// copyFile copies a plugin. A hard link would change the inode's time, and fletch would take that for a change of the
// file that another test is submitting.
func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
