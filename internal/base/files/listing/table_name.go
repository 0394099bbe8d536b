package listing

import (
	"context"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/tablecheck"
)

// ResolveTable checks the name of a table's directory or metadata file. It returns it as an absolute path or as a URL
// without the options of its store, and these options. It decodes the percent escapes that other engines put into such
// URLs, unless a table has the literal name.
func ResolveTable(ctx context.Context, name string) (bare, options string, err error) {
	path, isFile := fileref.LocalPath(name)
	if isFile {
		name = path
	}
	if bare, options, err = resolve(name); err != nil || !isFile && provider.SchemeOf(name) == "" {
		return bare, options, err
	}
	decoded := fileref.Unescape(bare)
	if decoded == bare {
		return bare, options, nil
	}
	if literal, err := mayBeTable(ctx, name, bare); err != nil || literal {
		return bare, options, err
	}
	return decoded, options, nil
}

func resolve(name string) (bare, options string, err error) {
	p, err := providerOf(name)
	if err != nil {
		return "", "", err
	}
	if b, ok := p.(browser); ok {
		return b.Resolve(name)
	}
	bare, err = pathname.Absolute(name)
	return bare, "", err
}

// mayBeTable reports whether the result of resolve for a name may be a table's directory or metadata file.
func mayBeTable(ctx context.Context, name, bare string) (bool, error) {
	tree, err := treeOf(name)
	if tree == nil {
		return true, err
	}
	format, err := tableFormatAt(ctx, tree, bare)
	if err != nil || format != "" || !strings.HasSuffix(strings.TrimSuffix(bare, ".gz"), ".json") {
		return format != "", err
	}
	files, _, err := tree.List(ctx, bare, 1)
	if err != nil && fault.ClassOf(err) == fault.Retryable {
		return false, err
	}
	return len(files) > 0 || err != nil, nil // reading such a file needs no permission to list
}

// TableFormat returns "delta" or "iceberg" if a name is that of the directory of such a table, and otherwise an empty
// string.
func TableFormat(ctx context.Context, name string) (string, error) {
	root, _, err := ResolveTable(ctx, name)
	if err != nil {
		return "", err
	}
	tree, err := treeOf(name)
	if tree == nil {
		return "", err
	}
	return tableFormatAt(ctx, tree, root)
}

func tableFormatAt(ctx context.Context, tree tablecheck.Tree, root string) (string, error) {
	return (&tablecheck.Checker{Tree: tree}).PackageAt(ctx, strings.TrimRight(root, "/")+"/")
}

// treeOf returns the file system or the store of a name. It is nil for a web server, which has no directories.
func treeOf(name string) (tablecheck.Tree, error) {
	p, err := provider.For("input", name)
	switch p.(type) {
	case provider.Local:
		return diskTree{}, nil
	case browser:
		return providedTree{provider: p.(provider.Provider), pattern: name}, nil
	}
	return nil, err
}
