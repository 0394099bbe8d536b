package object

import "slices"

// keyDigits is how many characters of a key extrapolate takes for a number, on each side of the first one that varies.
const keyDigits = 4

// extrapolate guesses the last keys of the n pages after a full one. It reads keys as numbers whose digits are the characters that tell
// neighbours apart, such as 0 to 9 or 0 to f, and assumes that they stay as dense as in the second half of the page. It leaves the first fixed
// bytes alone. The guesses fall a little short, because an overlap costs less than a gap.
func extrapolate(page []Object, fixed, n int) (keys []string) {
	var digits []byte
	for i := 1; i < len(page); i++ {
		at := commonBytes(page[i-1].Key, page[i].Key)
		for _, o := range page[i-1 : i+1] {
			if at < len(o.Key) && isAlphanumeric(o.Key[at]) && !slices.Contains(digits, o.Key[at]) {
				digits = append(digits, o.Key[at])
			}
		}
	}
	slices.Sort(digits)
	middle, last := page[len(page)/2].Key, lastKey(page)
	varies := commonBytes(middle, last)
	var places []int // of the digits in last
	for i := max(fixed, varies-keyDigits); i < min(len(last), varies+keyDigits+1); i++ {
		if slices.Contains(digits, last[i]) {
			places = append(places, i)
		}
	}
	base := int64(len(digits))
	number := func(key string) (v int64) {
		for _, i := range places {
			if v *= base; i < len(key) {
				v += int64(max(0, slices.Index(digits, key[i])))
			}
		}
		return v
	}
	step := (number(last) - number(middle)) * 9 / 5
	for v := number(last) + step; step > 0 && len(keys) < n; v += step {
		key, rest := []byte(last[:places[len(places)-1]+1]), v
		for _, i := range slices.Backward(places) {
			key[i], rest = digits[rest%base], rest/base
		}
		if rest > 0 {
			break
		}
		keys = append(keys, string(key))
	}
	return keys
}

func commonBytes(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

func isAlphanumeric(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z' }
