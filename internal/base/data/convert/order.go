package convert

import (
	"bytes"
	"encoding/hex"
	"math/big"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
	"unsafe"
)

// ordered returns the conversion to strings for keys. Each has a rank before its text, so that 9 sorts before 10.
func (e Encoding) ordered(t reflect.Type) *Conversion {
	return To(func(p unsafe.Pointer) (string, error) {
		text, err := e.Marshal(p)
		key := make([]byte, 0, 96)
		switch t {
		case reflect.TypeFor[big.Float]():
			key = appendRank(key, (*big.Float)(p).Append(nil, 'e', 80))
		case reflect.TypeFor[big.Rat]():
			key = appendRank(key, new(big.Float).SetPrec(300).SetRat((*big.Rat)(p)).Append(nil, 'e', 80))
		case reflect.TypeFor[netip.Addr]():
			addr := (*netip.Addr)(p)
			key = append(hex.AppendEncode(append(key, byte(1+addr.BitLen()/32)), addr.AsSlice()), 0)
		default:
			key = appendRank(key, bytes.Trim(text, `"`))
		}
		return string(append(key, text...)), err
	}, func(key string, p unsafe.Pointer) error {
		_, text, _ := strings.Cut(key, "\x00")
		return Explain(text, e.Unmarshal([]byte(text), p))
	})
}

// exactFloat is the encoding of a big.Float in keys. Its own text is read with 64 bits, whatever its precision was.
var exactFloat = Encoding{
	Marshal: func(p unsafe.Pointer) ([]byte, error) { return (*big.Float)(p).Append(nil, 'p', 0), nil },
	Unmarshal: func(text []byte, p unsafe.Pointer) error {
		return (*big.Float)(p).SetPrec(uint(max(4*len(text), 64))).UnmarshalText(text)
	},
}

// NumberOfKey returns the text in the key of a type that encodes itself, if the text is a number.
func NumberOfKey(key string) (text string, ok bool) {
	_, text, _ = strings.Cut(key, "\x00")
	_, _, _, ok = parseNumber([]byte(text))
	return text, ok
}

// The first byte of a rank.
const (
	rankLeast = iota + 1
	rankNegative
	rankZero
	rankPositive
	rankText
)

// appendRank appends bytes that order decimal numbers by their value, and before all other texts. Only the last of them is zero.
func appendRank(dst, text []byte) []byte {
	negative, digits, exponent, ok := parseNumber(text)
	switch {
	case string(text) == "-Inf":
		return append(dst, rankLeast, 0)
	case !ok:
		return append(dst, rankText, 0)
	case len(digits) == 0:
		return append(dst, rankZero, 0)
	}
	const limit = 1<<27 - 1 // the exponent has four bytes of seven bits
	e := min(max(exponent, -limit), limit) + limit
	dst = append(dst, rankPositive)
	start := len(dst)
	dst = append(dst, byte(e>>21)+1, byte(e>>14)&127+1, byte(e>>7)&127+1, byte(e)&127+1)
	dst = append(dst, digits...)
	if negative {
		dst[start-1] = rankNegative
		for i := start; i < len(dst); i++ {
			dst[i] = ^dst[i]
		}
		dst = append(dst, 0xff) // -1 is greater than -1.5
	}
	return append(dst, 0)
}

// parseNumber returns the significant digits of a number, which is 0.digits times ten to the power of exponent.
func parseNumber(text []byte) (negative bool, digits []byte, exponent int, ok bool) {
	text, negative = bytes.CutPrefix(text, []byte{'-'})
	if len(text) == 0 || text[0]-'0' > 9 {
		return false, nil, 0, false
	}
	if i := bytes.IndexAny(text, "eE"); i >= 0 {
		e, err := strconv.ParseInt(string(text[i+1:]), 10, 32)
		if err != nil {
			return false, nil, 0, false
		}
		text, exponent = text[:i], int(e)
	}
	whole, fraction, _ := bytes.Cut(text, []byte{'.'})
	all := append(whole[:len(whole):len(whole)], fraction...)
	for _, c := range all {
		if c-'0' > 9 {
			return false, nil, 0, false
		}
	}
	digits = bytes.TrimLeft(all, "0")
	return negative, bytes.TrimRight(digits, "0"), exponent + len(whole) - (len(all) - len(digits)), true
}
