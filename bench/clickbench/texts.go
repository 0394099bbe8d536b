package clickbench

import (
	"fmt"
	"strings"
)

// texts makes URLs, titles and search phrases from invented words. The pages of a site share a host, sections and the end of their titles.
type texts struct{ latin, cyrillic vocabulary }

func newTexts(seed uint64) texts {
	r := newRandom(seed)
	return texts{newVocabulary(&r, []rune("trsnlkmdpvbgzfh"), []rune("aoeiuy")), newVocabulary(&r, []rune("нтсрвлкмдпгзбчхж"), []rune("оеаиуяыю"))}
}

func (t texts) appendURL(b []byte, p page) []byte {
	scheme := []string{"http://", "http://www.", "http://", "https://"}[p.site%4]
	b = fmt.Appendf(b, "%s%s%s.ru/", scheme, t.latin[p.site], t.latin[sites+p.site])
	if p.rank == 0 {
		return b
	}
	r := newRandom('p', p.site, p.rank)
	section := newRandom('c', p.site, r.zipf(30))
	b = t.latin.appendWords(b, &section, 3+section.below(4), '/')
	b = t.latin.appendWords(append(b, '/'), &r, 2+r.zipf(5), '-')
	b = fmt.Appendf(b, "/%d", 100_000+p.rank)
	for i := range r.zipf(9) {
		b = fmt.Appendf(t.latin.appendWords(append(b, "?&"[min(i, 1)]), &section, 1, 0), "=%d", r.zipf(1000))
	}
	if r.chance(0.0005) {
		b = append(b, []string{"#from=google", "#from=www.google.ru"}[r.below(2)]...)
	}
	return b
}

func (t texts) appendSearchURL(b []byte, engine, phrase int) []byte {
	r := newRandom('q', phrase)
	b = fmt.Appendf(b, "http://%s.ru/search?source=toolbar&lang=ru&region=%d&request=%x&text=", t.latin[engine], r.zipf(4000), r.next())
	return t.latin.appendWords(b, &r, 2+r.below(8), '+')
}

// appendTitle appends a title that two pages share.
func (t texts) appendTitle(b []byte, p page) []byte {
	r := newRandom('t', p.site, p.rank/2)
	b = t.cyrillic.appendWords(b, &r, 3+r.zipf(13), ' ')
	if r.chance(0.0005) {
		b = append(b, " Google"...)
	}
	return append(append(b, " - "...), t.cyrillic[p.site]...)
}

func (t texts) appendPhrase(b []byte, phrase int) []byte {
	r := newRandom('q', phrase)
	return t.cyrillic.appendWords(b, &r, 2+r.below(6), ' ')
}

// vocabulary is words, the most frequent first.
type vocabulary []string

func newVocabulary(r *random, consonants, vowels []rune) vocabulary {
	words := make(vocabulary, 30_000)
	for i := range words {
		var word strings.Builder
		for range 2 + i%3 {
			word.WriteRune(consonants[r.zipf(len(consonants))])
			word.WriteRune(vowels[r.zipf(len(vowels))])
		}
		words[i] = word.String()
	}
	return words
}

func (v vocabulary) appendWords(b []byte, r *random, n int, separator byte) []byte {
	for i := range n {
		if i > 0 {
			b = append(b, separator)
		}
		b = append(b, v[r.zipf(len(v))]...)
	}
	return b
}
