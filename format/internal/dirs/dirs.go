// Package dirs reads columns whose values are in the names of directories, as Hive, Spark, DuckDB and Polars write them:
// events/country=DE/year=2026/part-00000.csv. Files there usually lack these columns. The names are those that sink.By makes.
package dirs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/fault"
	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan/where"
)

// valueOf returns the value that the directories above a file give a column. If several name it, the innermost one counts. If no name
// matches exactly, one that differs only in case is used, or else convert.FallbackName, as for the columns of files.
func valueOf(path, column string) (value string, ok bool) {
	parts := strings.Split(path, "/")
	for _, name := range slices.Backward(parts[:len(parts)-1]) {
		key, text, found := where.Directory(name)
		if found && key == column {
			return text, true
		}
		if found && !ok && strings.EqualFold(key, column) {
			value, ok = text, true
		}
	}
	if plain, has := convert.FallbackName(column); has && !ok {
		return valueOf(path, plain)
	}
	return value, ok
}

// Has reports whether the directories above a file name a column.
func Has(path, column string) bool {
	_, ok := valueOf(path, column)
	return ok
}

// Column is a column that has the same value in all records of a directory.
type Column struct {
	text   []byte // the value as JSON
	parser *jsontext.Parser
	rows   *array.Data // the value, repeated for the largest batch so far
}

// JSON returns the value that the directories of a file give a field, or nil if they don't name it. It may not fit the field.
func JSON(path string, f arrow.Field) []byte {
	value, ok := valueOf(path, f.Name)
	if !ok {
		return nil
	}
	if value == where.NullDirectory {
		if f.Type.ID() == arrow.STRING && !f.Nullable {
			return []byte(`""`) // an empty string has the same name
		}
		return []byte("null")
	}
	if where.MayBeNull(value) && !arrow.IsBaseBinary(typeOf(f)) {
		return []byte("null")
	}
	if arrow.IsInteger(f.Type.ID()) && len(value) > 1 {
		value = cmp.Or(strings.TrimLeft(value, "0"), "0") // month=01
	}
	return jsontext.AppendString(nil, value)
}

// typeOf returns the type of a field's values.
func typeOf(f arrow.Field) arrow.Type { return jsontext.Unboxed(f).Type.ID() }

// New returns the column that the directories of a file give a field, or nil if they don't name it.
func New(path string, f arrow.Field) (*Column, error) {
	c := &Column{text: JSON(path, f)}
	if c.text == nil {
		return nil, nil
	}
	c.parser = jsontext.NewParser(f)
	if err := c.grow(1); err != nil {
		value, _ := valueOf(path, f.Name)
		if string(c.text) != "null" { // else the error advises an Optional
			err = fmt.Errorf("%w: use another type, such as a string", err)
		}
		return nil, fault.WithClass(fault.User, fmt.Errorf("%s: the directory %s=%s does not fit the field: %w", path, f.Name, value, err))
	}
	return c, nil
}

// Rows returns the column of n records.
func (c *Column) Rows(n int) *array.Data {
	if c.rows == nil || c.rows.Len() < n {
		if err := c.grow(n); err != nil {
			panic(err) // impossible: New has parsed the same text
		}
	}
	return array.NewSliceData(c.rows, 0, int64(n)).(*array.Data)
}

func (c *Column) grow(n int) error {
	for range n {
		if err := c.parser.Append(c.text); err != nil {
			return err
		}
	}
	c.rows = c.parser.Take()
	return nil
}
