package postgres

import (
	"bytes"
	"fmt"
	"reflect"
	"regexp"

	"github.com/jackc/pgx/v5/pgtype"
)

// compositeCheck checks each field of a composite value. It leaves malformed values to the server.
func compositeCheck(fields []*dataType) textCheck {
	checks := each(fields, (*dataType).fieldCheck)
	return func(text []byte) error {
		for i, value := range splitComposite(bytes.TrimSpace(text)) {
			if i >= len(checks) || checks[i] == nil || len(value) == 0 {
				continue
			}
			if err := checks[i](value); err != nil {
				return fmt.Errorf("field %d: %w", i+1, err)
			}
		}
		return nil
	}
}

// splitComposite returns the fields of a text such as (1,"a,b"). Unlike the scanner of pgx, the server allows quotes
// and backslashes anywhere.
func splitComposite(text []byte) [][]byte {
	fields, quoted := [][]byte{nil}, false
	for i := 1; i < len(text)-1; i++ {
		last := &fields[len(fields)-1]
		switch c := text[i]; {
		case c == '\\', c == '"' && quoted && text[i+1] == '"':
			i++
			*last = append(*last, text[i])
		case c == '"':
			quoted = !quoted
		case c == ',' && !quoted:
			fields = append(fields, nil)
		default:
			*last = append(*last, c)
		}
	}
	return fields
}

// fieldCheck is fitCheck within a composite value, where every type is sent as text.
func (t *dataType) fieldCheck() textCheck {
	switch {
	case t.element != nil:
		return arrayCheck(t.element.fieldCheck())
	case t.oid == pgtype.DateOID:
		return checkMidnight
	case t.oid == pgtype.IntervalOID && t.modifier >= 0:
		return intervalCheck(t.modifier>>16, t.fitCheck())
	case t.oid == pgtype.NumericOID && t.modifier >= 0:
		number, _ := numericCodec(reflect.TypeFor[string](), t.modifier)
		return func(text []byte) error {
			_, err := number.encode(nil, reflect.ValueOf(string(bytes.TrimSpace(text))))
			return err
		}
	}
	return t.fitCheck()
}

func arrayCheck(element textCheck) textCheck {
	if element == nil {
		return nil
	}
	types := pgtype.NewMap()
	return func(text []byte) error {
		var values pgtype.FlatArray[[]byte]
		err := types.Scan(pgtype.TextArrayOID, pgtype.TextFormatCode, text, &values)
		for _, value := range values {
			if err == nil && value != nil {
				err = element(value)
			}
		}
		return err
	}
}

// afterMidnight matches a time of day other than zero, but not the offset of a zone.
var afterMidnight = regexp.MustCompile(`[T ](0+:[0:.]*[1-9]|0?[1-9]\d?:)`)

func checkMidnight(text []byte) error {
	if afterMidnight.Match(text) {
		return fmt.Errorf("the date %.60q has a time of day: remove it", text)
	}
	return nil
}

// plainInterval is the server's default spelling. Its groups are the months, days, hours, minutes and seconds.
var plainInterval = regexp.MustCompile(
	`^ *(?:[-+]?\d+ years? *)?([-+]?\d+ mons? *)?([-+]?\d+ days? *)?(?:([-+]?\d+):(\d\d):(\d\d(?:\.\d+)?))?$`)

// intervalCheck refuses what is smaller than the last of a type's units. Only the server knows the other spellings,
// and it can't be asked about a field before it has rounded it.
func intervalCheck(units int32, seconds textCheck) textCheck {
	bits := [...]int{1, 3, 10, 11, 12} // in units, for each group
	return func(text []byte) error {
		match := plainInterval.FindSubmatch(text)
		if match == nil {
			return fmt.Errorf(`the server may round %.60q: write it like "1 year 2 mons 3 days 04:05:06"`, text)
		}
		for i := len(bits) - 1; i >= 0 && units>>bits[i]&1 == 0; i-- {
			if bytes.ContainsAny(match[1+i], "123456789") {
				return fmt.Errorf("the value %.60q is more precise than the field: round it", text)
			}
		}
		return seconds(text)
	}
}
