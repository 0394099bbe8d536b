package postgres

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgtype"
	"golang.org/x/text/encoding/charmap"
)

// A textCheck returns an error if the server would refuse a value that is sent as text, or would change it.
type textCheck func(text []byte) error

// textCheck returns nil if values are not sent as text, or need no check in this direction.
func (t *dataType) textCheck(d direction) textCheck {
	var own textCheck
	switch _, known := scalars[t.oid]; {
	case d == reading:
		return nil
	case t.oid == pgtype.JSONOID && d == checking:
		own = checkJSON
	case t.oid == pgtype.JSONBOID && d == checking:
		own = checkJSONB
	case t.oid == pgtype.TextOID, t.oid == pgtype.VarcharOID, t.oid == pgtype.BPCharOID, t.oid == pgtype.NameOID, !known:
		own = t.fitCheck()
	default:
		return nil
	}
	characters := charmaps[t.encoding]
	return func(text []byte) error {
		if err := checkCharacters(text, characters); err != nil || own == nil {
			return err
		}
		return own(text)
	}
}

// charmaps has the common encodings of databases that have one byte for each character. For others but UTF-8, only the server can tell.
var charmaps = map[string]*charmap.Charmap{
	"LATIN1": charmap.ISO8859_1, "LATIN2": charmap.ISO8859_2, "LATIN9": charmap.ISO8859_15,
	"WIN1250": charmap.Windows1250, "WIN1251": charmap.Windows1251, "WIN1252": charmap.Windows1252,
}

func checkCharacters(text []byte, characters *charmap.Charmap) error {
	switch {
	case bytes.IndexByte(text, 0) >= 0:
		return fmt.Errorf("the text %.60q has a NUL byte, which PostgreSQL can't store: remove it, or use a column of bytea", text)
	case !utf8.Valid(text):
		return fmt.Errorf("the text %.60q is not UTF-8: name the encoding of the input with source.Encoding, or use a column of bytea", text)
	case characters == nil:
		return nil
	}
	for _, r := range string(text) {
		// ISO 8859 leaves the control characters up to U+009F undefined, and the server has them.
		if r > 0x9f {
			if _, ok := characters.EncodeRune(r); !ok {
				return fmt.Errorf("the text %.60q has the character %#U, which the database's encoding %v lacks", text, r, characters)
			}
		}
	}
	return nil
}

// fitCheck returns the check of the type's length, precision, fields or labels, or nil.
func (t *dataType) fitCheck() textCheck {
	const maxNameBytes, microseconds = 63, 6
	places := microseconds
	if t.modifier >= 0 {
		places = min(int(t.modifier&0xffff), microseconds) // an interval has its fields in the higher bits
	}
	switch t.oid {
	case pgtype.VarcharOID, pgtype.BPCharOID:
		if t.modifier >= 0 {
			return lengthCheck(int(t.modifier-4), t.encoding == "SQL_ASCII", t.oid == pgtype.BPCharOID)
		}
	case pgtype.NameOID:
		return lengthCheck(maxNameBytes, true, false)
	case pgtype.QCharOID:
		return checkOneByte
	case pgtype.TimeOID, pgtype.TimetzOID, pgtype.TimestampOID, pgtype.TimestamptzOID, pgtype.IntervalOID,
		pgtype.TsrangeOID, pgtype.TstzrangeOID, pgtype.TsmultirangeOID, pgtype.TstzmultirangeOID:
		return secondsCheck(places)
	case moneyOID:
		return moneyCheck(t.money)
	}
	if t.fields != nil {
		return compositeCheck(t.fields)
	}
	if t.labels == nil {
		return nil
	}
	return func(text []byte) error {
		if !t.labels[string(text)] {
			return fmt.Errorf("%.60q is not a label of the enum", text)
		}
		return nil
	}
}

// lengthCheck counts trailing spaces, which the server would cut off silently. They mean nothing in a padded type.
func lengthCheck(most int, inBytes, padded bool) textCheck {
	return func(text []byte) error {
		if len(text) <= most {
			return nil
		}
		if padded {
			text = bytes.TrimRight(text, " ")
		}
		n := len(text)
		if !inBytes {
			n = utf8.RuneCount(text)
		}
		if n > most {
			return fmt.Errorf("the value %.60q is too long: its length is %d, and the column's is %d", text, n, most)
		}
		return nil
	}
}

var octalByte = regexp.MustCompile(`^\\[0-3][0-7][0-7]$`)

func checkOneByte(text []byte) error {
	if len(text) > 1 && !octalByte.Match(text) {
		return fmt.Errorf("the value %.60q is too long: the column holds one byte", text)
	}
	return nil
}

// secondFractions finds the decimal places of seconds, as in 12:00:00.5, 120000.5, 1.5 seconds and PT1.5S.
var secondFractions = regexp.MustCompile(`(?i):\d+\.(\d+)|(?:^|T)\d{6}\.(\d+)(?:$|[-+z])|\.(\d+)\s*s`)

func secondsCheck(places int) textCheck {
	return func(text []byte) error {
		if mostPlaces(text) <= places {
			return nil
		}
		for _, match := range secondFractions.FindAllSubmatch(text, -1) {
			if len(bytes.TrimRight(bytes.Join(match[1:], nil), "0")) > places {
				return fmt.Errorf("the value %.60q is more precise than the column: round its seconds to %d decimal places", text, places)
			}
		}
		return nil
	}
}

// mostPlaces returns the length of the longest run of digits after a point.
func mostPlaces(text []byte) (most int) {
	for {
		_, after, found := bytes.Cut(text, []byte("."))
		if !found {
			return most
		}
		most, text = max(most, len(leadingDigits(after))), after
	}
}

func leadingDigits(text []byte) []byte {
	return text[:len(text)-len(bytes.TrimLeft(text, "0123456789"))]
}

// thousand finds the separator of groups, the decimal point and the places in the server's text for 1000.
var thousand = regexp.MustCompile(`1(\D*)000(?:(\D+)(0+))?`)

// moneyCheck follows the setting lc_monetary. The server rounds, and it ignores separators wherever they are, so it would read 1,5 as 15.
func moneyCheck(sample string) textCheck {
	format := thousand.FindStringSubmatch(sample)
	if format == nil { // the locale has groups of another size
		return nil
	}
	separator, point, places := []byte(format[1]), []byte(cmp.Or(format[2], ".")), len(format[3])
	if bytes.Equal(separator, point) {
		point = []byte(",")
	}
	return func(text []byte) error {
		whole, fraction, _ := bytes.Cut(text, point)
		if len(bytes.TrimRight(leadingDigits(fraction), "0")) > places {
			return fmt.Errorf("the value %.60q has more than %d decimal places: round it", text, places)
		}
		if at := bytes.LastIndex(whole, separator); at >= 0 && len(separator) > 0 {
			if n := len(leadingDigits(whole[at+len(separator):])); n == 1 || n == 2 {
				return fmt.Errorf("the value %.60q is not written like the server's %q", text, sample)
			}
		}
		return nil
	}
}

func checkJSON(text []byte) error {
	if !json.Valid(text) {
		return fmt.Errorf("%.60q is not JSON", text)
	}
	return nil
}

// jsonEscapes finds each escape in JSON. Its group has a NUL, or a surrogate that is not part of a pair.
var jsonEscapes = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|(\\u0000|\\ud[89a-f]..)|\\.`)

// checkJSONB gets the version before the text.
func checkJSONB(text []byte) error {
	for _, match := range jsonEscapes.FindAllSubmatch(text, -1) {
		if match[1] != nil {
			return fmt.Errorf("the JSON %.60q has the escape %s, which jsonb can't store", text[1:], match[1])
		}
	}
	return checkJSON(text[1:])
}
