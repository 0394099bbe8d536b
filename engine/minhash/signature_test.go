package minhash

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/test/seed"
)

func randomWords(random *rand.Rand, n int) []string {
	words := make([]string, n)
	for i := range words {
		words[i] = strconv.FormatUint(random.Uint64N(1<<(8+random.IntN(30))), 36)
	}
	return words
}

func jaccard(a, b []string) float64 {
	in := map[[5]string]int{}
	for side, words := range [][]string{a, b} {
		for i := range len(words) - 4 {
			in[[5]string(words[i:])] |= 1 << side
		}
	}
	both := 0
	for _, sides := range in {
		both += sides / 3
	}
	return float64(both) / float64(len(in))
}

func match(c Config, a, b Signature) bool {
	buckets := c.Buckets(a)
	return slices.ContainsFunc(c.Buckets(b), func(b uint64) bool { return slices.Contains(buckets, b) })
}

// The estimate must have no bias and no more variance than classic MinHash, and texts must match as often as the formula says.
func TestAgainstJaccard(t *testing.T) {
	const trials = 600
	random := seed.Rand(t)
	for _, n := range []int{14, 60, 300, 1200} {
		for _, changed := range []float64{0.04, 0.11, 0.18, 0.33, 1} {
			a := randomWords(random, n)
			b := slices.Clone(a)
			copy(b, randomWords(random, int(changed*float64(n-4))))
			s, textA, textB := jaccard(a, b), strings.Join(a, " "), strings.Join(b, " ")
			var bias, variance, matches float64
			for i := range uint64(trials) {
				c := Config{Seed: i}
				x, y := c.Signature(textA), c.Signature(textB)
				e := x.Similarity(y) - s
				bias, variance = bias+e/trials, variance+e*e/trials
				if match(c, x, y) {
					matches += 1.0 / trials
				}
			}
			classic, p := s*(1-s)/112, 1-math.Pow(1-math.Pow(s, 8), 14)
			if math.Abs(bias) > 5*math.Sqrt(classic/trials) || variance > 1.3*classic || math.Abs(matches-p) > 0.01+5*math.Sqrt(p*(1-p)/trials) {
				t.Fail()
			}
			t.Logf("%d words, similarity %.2f: bias %.4f, variance %.5f (classic %.5f), %.3f match (formula %.3f)", n, s, bias, variance, classic, matches, p)
		}
	}
}

func TestWords(t *testing.T) {
	for want, pairs := range map[float64][][2]string{
		1: {
			{"Hello,  World!", "\thello\u00a0world"}, {"Café", "cafe\u0301"}, {"ΟΔΟΣ Ёж", "οδός еж"}, {"Ｇｏ１", "go1"}, {"𝐆𝐨", "go"},
			{"hy\u00adphen\u200bx", "hyphen x"}, {"用Go写。", "用 go 写"}, {"ภาษาไทย", "ภาษา ไทย"}, {"a❤\ufe0f", "a ❤"},
		},
		0: {{"", ""}, {"?!", "?!"}, {"a", ""}, {"a b", "b a"}, {"a b", "ab"}, {"a", "a a"}, {"12", "13"}, {"कुल", "कल"}, {"a 🙂", "a 🙁"}, {"a \xfe", "a \xff"}},
	} {
		for _, p := range pairs {
			var c Config
			if a, b := c.Signature(p[0]), c.Signature(p[1]); a.Similarity(b) != want || match(c, a, b) != (want == 1) {
				t.Errorf("%q have the similarity %v", p, a.Similarity(b))
			}
		}
	}
}

// A signature depends only on the set of shingles, and not on where blocks end.
func FuzzSignature(f *testing.F) {
	f.Add(strings.Join(randomWords(seed.Rand(f), 1500), " "), uint8(4))
	f.Add(strings.Join(randomWords(seed.Rand(f), 700), "字"), uint8(63))
	f.Add(strings.Repeat("a ", 1100)+"b\xff", uint8(0))
	f.Fuzz(func(t *testing.T, text string, length uint8) {
		c := Config{ShingleWords: 1 + int(length)%maxShingleWords, Bands: 500}
		if n, _ := hashWords(make([]uint64, blockWords), text); n < c.ShingleWords {
			text += strings.Repeat(" y", c.ShingleWords)
		}
		if !slices.Equal(c.Signature(strings.Repeat("x ", 64)+text), c.Signature(strings.Repeat("x ", 700)+text)) {
			t.Error("repeated shingles change the signature")
		}
	})
}

// Users store buckets, so these numbers must never change.
func TestStable(t *testing.T) {
	c := Config{Bands: 2, Seed: 7}
	if got := fmt.Sprintf("%x", c.Buckets(c.Signature("Über 7 Brücken musst du gehn, 七つの橋 \xff"))); got != "[6b913813d2cb5f0c e6b0e1d5749e808f]" {
		t.Error(got)
	}
}

func TestConstantMemory(t *testing.T) {
	text := strings.Repeat("Wörter 字 ", 50_000) + strings.Repeat("x", 1<<20) + strings.Repeat("🙂𝐆", 100)
	if n := testing.AllocsPerRun(3, func() { Config{}.Signature(text) }); n > 1 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkSignature(b *testing.B) {
	for _, n := range []int{10, 500, 100_000} {
		text := strings.Join(randomWords(seed.Rand(b), n), " ")
		b.Run(fmt.Sprint(n, " words"), func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				Config{}.Signature(text)
			}
		})
	}
}
