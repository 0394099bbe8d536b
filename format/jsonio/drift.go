package jsonio

import (
	"bytes"
	"io"

	"fletch/format/internal/drift"
	"fletch/format/internal/input"
)

// CompareColumns says how the writer's columns differ from the first records of an earlier part.
func (w *writer) CompareColumns(name string, part *io.SectionReader) (string, error) {
	text, _, err := input.FirstLines(name, part)
	if err != nil {
		return "", err
	}
	if len(text) == 0 {
		return "", io.ErrUnexpectedEOF
	}
	var sample drift.Sample
	for n := 0; n < drift.SampleRecords && len(text) > 0; n++ {
		var line []byte
		line, text, _ = bytes.Cut(text, newline)
		if err := sample.JSON(string(line), w.field); err != nil {
			return "", err
		}
	}
	return sample.Changes(), nil
}
