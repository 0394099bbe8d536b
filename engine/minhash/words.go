package minhash

import (
	"slices"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// hashWords fills dst with the hashes of the first words of text. It returns their number and the text after them. Unless that is empty,
// at most one element of dst is unused.
func hashWords(dst []uint64, text string) (n int, rest string) {
	common := commonLetters()
	var word uint64 // 0 between words
	i := 0
	for i < len(text) && n < len(dst)-1 { // a character can end one word and be another
		l, size := common[text[i]], 1
		if text[i] >= utf8.RuneSelf {
			var r rune
			switch r, size = utf8.DecodeRuneInString(text[i:]); {
			case size == 1:
				l = unicode.MaxRune + letter(text[i])
			case int(r) < len(common):
				l = common[r]
			default:
				l = letterOf(r)
			}
		}
		i += size
		if l > 0 {
			word = (word ^ uint64(l)) * golden
		} else if l != ignored {
			if word != 0 {
				dst[n], n, word = word, n+1, 0
			}
			if l != separator {
				dst[n], n = uint64(l)*golden, n+1
			}
		}
	}
	if word != 0 {
		dst[n], n = word, n+1
	}
	return n, text[i:]
}

// letter is a normalised character. It is positive if it is part of a word, and negated if it is a word by itself.
type letter int32

const (
	separator letter = 0
	ignored   letter = -1
)

// commonLetters caches letterOf for the Basic Multilingual Plane.
var commonLetters = sync.OnceValue(func() *[1 << 16]letter {
	var all [1 << 16]letter
	for r := range all {
		all[r] = letterOf(rune(r))
	}
	return &all
})

func letterOf(r rune) letter {
	const zeroWidthSpace = 0x200b
	decomposed := norm.NFKD.PropertiesString(string(r)).Decomposition()
	if plain := slices.DeleteFunc([]rune(string(decomposed)), isAccent); len(plain) == 1 {
		r = plain[0]
	}
	switch {
	case isAccent(r), r != zeroWidthSpace && unicode.In(r, unicode.Cf, unicode.Variation_Selector):
		return ignored
	case !unicode.In(r, unicode.Letter, unicode.Number, unicode.Mark, unicode.So):
		return separator
	case unicode.In(r, unicode.So, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar):
		return -letter(r)
	}
	return letter(unicode.ToLower(unicode.ToUpper(r))) // σ and ς have the same capital
}

// isAccent leaves out the marks of other scripts, many of which are vowels.
func isAccent(r rune) bool { return r >= 0x300 && r <= 0x36f }
