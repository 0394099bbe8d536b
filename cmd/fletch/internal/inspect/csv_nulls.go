package inspect

import (
	"slices"

	"fletch/format/csvio"
	"fletch/internal/driver/probe"
)

// databaseNull is the only word for no value that is hardly ever meant as text.
const databaseNull = `\N`

// isNull reports whether a field is empty, or a word that programs write for no value.
func isNull(field string) bool {
	switch field {
	case "", "NULL", "null", "Null", "(null)", databaseNull, "NA", "N/A", "n/a", "#N/A", "<NA>", "NaT", "None", "nil":
		return true
	}
	return false
}

// isNull is like the function, but uses the words of the configuration if it has them.
func (c *Config) isNull(field string) bool {
	if c.Null == nil {
		return isNull(field)
	}
	return field == "" || slices.Contains(c.Null, field)
}

// chooseNulls makes the columns Optional that have fields without a value, and adds the option with their words. The columns that some
// files lack are Optional already.
//
// The option applies to all Optional columns. But in a column of text, a word such as NA may be meant, so the guess must not reach it.
func (in *Input) chooseNulls(columns []*textColumn, options *csvOptions) {
	words := in.config.Null
	var kept []string // columns that remain text
	if words == nil {
		words, kept = guessNulls(columns)
	}
	var affected []string
	for _, c := range columns {
		has := c.hasAny(words)
		switch {
		case c.Type != probe.String:
			c.Optional = c.Optional || len(c.nulls) > 0
		case in.config.Null != nil:
			c.Optional = c.Optional || has
		case c.hasOnlyDatabaseNull(words):
			c.Optional = true
		case slices.Contains(c.nulls, databaseNull) && !c.keepsText:
			kept = append(kept, c.Name)
		}
		if c.Optional && (has || c.Type == probe.String) {
			affected = append(affected, c.Name)
		}
	}
	if len(words) > 0 {
		options.add(csvio.Null(words...), "Null(%s)", quoteAll(words))
	}
	if len(words) > 0 && in.config.Null == nil {
		in.noteColumns(affected, "In %s, a field is taken for no value if it is empty or has one of these words: %s. To name others, give --null; "+
			"for none, give --null ''.", quoteAll(words))
	}
	in.noteColumns(kept, "Words for no value are kept as text in %s, because they may be meant. To read them as no value, name them with --null.")
}

// guessNulls returns the words for no value. If one of them is also in a column of text that has to be Optional, the columns that need it
// become strings instead, and their names are returned.
func guessNulls(columns []*textColumn) (words, kept []string) {
	isText := func(word string) bool {
		return word != "" && word != databaseNull &&
			slices.ContainsFunc(columns, func(c *textColumn) bool {
				return c.Type == probe.String && c.Optional && slices.Contains(c.nulls, word)
			})
	}
	for i := 0; i < len(columns); i++ {
		if c := columns[i]; c.Type != probe.String && slices.ContainsFunc(c.nulls, isText) {
			c.Type, c.keepsText, kept = probe.String, true, append(kept, c.Name)
			i = -1 // its other words are text now, too
		}
	}
	for _, c := range columns {
		for _, word := range c.nulls {
			if word != "" && c.Type != probe.String && !slices.Contains(words, word) {
				words = append(words, word)
			}
		}
	}
	if !slices.Contains(words, databaseNull) && slices.ContainsFunc(columns, func(c *textColumn) bool { return c.hasOnlyDatabaseNull(words) }) {
		words = append(words, databaseNull)
	}
	return words, kept
}

func (c *textColumn) hasAny(words []string) bool {
	return slices.ContainsFunc(c.nulls, func(word string) bool { return word != "" && slices.Contains(words, word) })
}

// hasOnlyDatabaseNull reports whether a column has \N, and none of the other words.
func (c *textColumn) hasOnlyDatabaseNull(words []string) bool {
	others := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return word == databaseNull })
	return !c.keepsText && slices.Contains(c.nulls, databaseNull) && !c.hasAny(others)
}
