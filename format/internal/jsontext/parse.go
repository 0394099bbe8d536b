package jsontext

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// Parser collects the values of one column, each from a text of its own. It is not safe for concurrent use.
type Parser struct {
	column column
	text   Text
	rows   int
}

// NewParser returns an empty parser for a column of a type that Compile supports.
func NewParser(f arrow.Field) *Parser {
	return &Parser{column: columnOf(f, func(int) error { return nil }), text: Text{inField: true}}
}

// Append adds the value in text. After an error the parser must not be used any more.
func (p *Parser) Append(text []byte) error {
	p.text.Bytes = append(append(p.text.Bytes[:0], text...), '\n')
	next, err := p.column.read(&p.text, p.text.Space(0))
	if err != nil {
		return err
	}
	if p.text.Space(next) != len(text) {
		return errors.New("something follows the JSON value")
	}
	p.rows++
	return nil
}

// AppendZero adds the zero value of the column's type. The column must not be nullable.
func (p *Parser) AppendZero() {
	p.rows++
	p.column.resize(p.rows) //nolint:errcheck // the memory is not limited
}

// Take returns the collected values as Arrow data and empties the parser.
func (p *Parser) Take() *array.Data {
	defer func() { p.rows = 0 }()
	return p.column.take(p.rows)
}
