package shards

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"strings"
)

// author writes texts in invented languages, whose words follow Zipf's law.
type author struct {
	*rand.Rand
	languages [][]string // the words of each, the most frequent first
}

const vocabularyBits = 16

func newAuthor(seed uint64) *author {
	a := &author{Rand: rand.New(rand.NewPCG(seed, 0))}
	for _, alphabet := range [][2]string{{"ttnnsshrrdlcmwfgpbvk", "eeeaaooiiu"}, {"snntrldcmpvgbzç", "eeaaiiouéèäü"}, {"нтсрвлкмдпгзбч", "ооеаиуяы"}} {
		letters := [2][]rune{[]rune(alphabet[0]), []rune(alphabet[1])}
		words := make([]string, 1<<vocabularyBits)
		for rank := range words {
			word := make([]rune, 2+int(math.Log1p(float64(rank))/2)+a.IntN(3))
			for i := range word {
				choice := letters[(rank+i)%2]
				word[i] = choice[a.IntN(len(choice))]
			}
			words[rank] = string(word)
		}
		a.languages = append(a.languages, words)
	}
	return a
}

type page struct{ kind, text string }

// documents yields URLs and texts until these have the given size. One family in fifty is replaced by the same error page.
func (a *author) documents(bytes int) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		errorPage := a.prose(a.languages[0], 600)
		largest, large := min(bytes/20, 10e6), 0
		for number, written := 0, 0; written < bytes; {
			name, words := fmt.Sprint("site", number), a.languages[max(a.IntN(10)-7, 0)]
			var family []page
			switch {
			case written > (20*large+5)*largest:
				text := a.prose(words, largest>>(large%3))
				family = []page{{"original", text}, {"edit", a.edit(words, text, 0.001)}, {"copy", text}}[:3-large%3]
				large++
			case a.IntN(50) == 0:
				name, family = "errors", []page{{"copy", errorPage}}
			default:
				family = a.family(words, 300+min(int(2000*math.Exp(1.1*a.NormFloat64())), largest))
			}
			for _, p := range family {
				if !yield(fmt.Sprintf("https://%s.example/%s/%d", name, p.kind, number), p.text) {
					return
				}
				number, written = number+1, written+len(p.text)
			}
		}
	}
}

// family returns a poor page, or a good one with its duplicates.
func (a *author) family(words []string, bytes int) []page {
	text := a.prose(words, bytes)
	family := []page{{"original", text}}
	switch percent := a.IntN(100); {
	case percent < 5:
		return []page{{"short", a.prose(words, 1+a.IntN(150))}}
	case percent < 8:
		return []page{{"markup", strings.ReplaceAll(text, " ", " | ")}}
	case percent < 11:
		return []page{{"repetitive", text + strings.Repeat("\nAdd to cart", bytes/8)}}
	case percent < 17:
		for range 1 + a.IntN(3) {
			family = append(family, page{"copy", text})
		}
	case percent < 29: // similarities from 0.4 to 1, on both sides of the threshold
		family = append(family, page{"edit", a.edit(words, text, 0.1*a.Float64()*a.Float64())})
	case percent < 30: // revisions, of which the first and the last may differ much
		for range 2 + a.IntN(15) {
			text = a.edit(words, text, 0.005)
			family = append(family, page{"edit", text})
		}
	}
	return family
}

func (a *author) prose(words []string, bytes int) string {
	var text strings.Builder
	for text.Len() < bytes {
		text.WriteString(a.word(words))
		switch n := a.IntN(60); {
		case n == 0:
			text.WriteString(".\n")
		case n < 4:
			text.WriteString(". ")
		case n < 8:
			text.WriteString(", ")
		default:
			text.WriteByte(' ')
		}
	}
	return text.String()
}

func (a *author) word(words []string) string {
	octave := 1 << a.IntN(vocabularyBits)
	return words[octave+a.IntN(octave)]
}

// edit replaces a share of the words, capitalises the first one, and adds a number.
func (a *author) edit(words []string, text string, share float64) string {
	fields := strings.Split(text, " ")
	for range int(share * float64(len(fields))) {
		fields[a.IntN(len(fields))] = a.word(words)
	}
	fields[0] = strings.ToUpper(fields[0])
	return fmt.Sprintf("%s (%d)", strings.Join(fields, " "), a.IntN(1e6))
}
