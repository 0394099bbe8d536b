package csvio

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/format/internal/dirs"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
)

// shortRecord is the error for a file without a header that has too few columns.
type shortRecord struct{ columns, cells int }

func (e *shortRecord) Error() string {
	return fmt.Sprintf("the first record has %d fields, but the records' type has %d", e.columns, e.cells)
}

// findHead is detectHead for a file that may have no header, and so does not show whether it has the columns that its
// directories name. Fletch's parts lack those of sink.By. Other columns of directories are left out only if no
// delimiter yields all cells, and if the file has exactly the remaining ones.
func (s *rangeReader) findHead(text []byte, eof bool) (*head, error) {
	path, converted := s.in.Path, s.file.Converted()
	if !s.noHeader || len(s.cellsBeside(path)) == len(s.cells) {
		return s.detectHead(path, text, eof, converted)
	}
	with := *s.settings
	if outputs := ledger.OutputsOf(path); len(outputs) > 1 && listing.IsOwnPart(s.ctx, s.in) {
		with.omitted = strings.TrimPrefix(path, outputs[0])
	}
	h, err := with.detectHead(path, text, eof, converted)
	if _, isShort := errors.AsType[*shortRecord](err); !isShort {
		return h, err
	}
	with.omitted = path
	h, wrong := with.detectHead(path, text, eof, converted)
	if wrong != nil || h != nil && slices.Contains(h.wanted, ignored) {
		return nil, err
	}
	return h, nil
}

// cellsBeside returns the numbers of the cells that the directories of a path don't name.
func (r *settings) cellsBeside(path string) (cells []int) {
	for cell, n := range r.cells {
		if !dirs.Has(path, n.name) {
			cells = append(cells, cell)
		}
	}
	return cells
}

// assignInOrder sets the columns of a file without a header. The leftmost ones belong to the cells that are not
// omitted, in order. A file without records has no columns.
func (h *head) assignInOrder(path string, columns int, r *settings) error {
	stored := r.cellsBeside(r.omitted)
	h.required = len(stored)
	if columns == 0 {
		return nil
	}
	if columns < len(stored) {
		return &shortRecord{columns: columns, cells: len(r.cells)}
	}
	h.names = make([]string, columns)
	h.wanted = slices.Repeat([]int{ignored}, columns)
	for column, cell := range stored {
		h.names[column] = r.cells[cell].name
		h.wanted[column] = cell
	}
	return h.findLacking(path, r.cells)
}
