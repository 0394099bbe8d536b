package inputs

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"

	"fletch/bench/gocode"
	"fletch/bench/zipf"
)

func numbered(prefix string, n int) string { return prefix + strconv.Itoa(n) }

func oneOf(random *rand.Rand, choices ...string) string { return choices[random.IntN(len(choices))] }

// skewed draws a number below n. Low numbers are more frequent, but none dominates.
func skewed(n int, random *rand.Rand) int {
	x := random.Float64()
	return int(x * x * float64(n))
}

func sentence(words zipf.Words) encoder {
	return func(b []byte, _ int, random *rand.Rand) ([]byte, error) {
		return append(words.Append(b, 8+random.IntN(16), random), '\n'), nil
	}
}

func page(words zipf.Words, hosts int) maker[gocode.Page] {
	return func(i int, random *rand.Rand) gocode.Page {
		return gocode.Page{
			ID:    int64(i),
			URL:   fmt.Sprintf("https://www.site%d.example/articles/%d", zipf.Rank(hosts, random), i),
			Label: numbered("topic", random.IntN(20)),
			Body:  string(words.Append(nil, 50+random.IntN(200), random)),
		}
	}
}

func edge(nodes int) encoder {
	return func(b []byte, _ int, random *rand.Rand) ([]byte, error) {
		return fmt.Appendf(b, "%d,%d\n", random.IntN(nodes), skewed(nodes, random)), nil
	}
}

const linksPerNode = 8

// link makes a graph in which the first link of each node leads to the next node, so that every node has a rank.
func link(nodes int) encoder {
	return func(b []byte, i int, random *rand.Rand) ([]byte, error) {
		target := skewed(nodes, random)
		if i < nodes {
			target = (i + 1) % nodes
		}
		return fmt.Appendf(b, "%d,%d\n", i%nodes, target), nil
	}
}

func itemSet(prefixes int) encoder {
	return func(b []byte, _ int, random *rand.Rand) ([]byte, error) {
		p := skewed(prefixes, random)
		return fmt.Appendf(b, "item%d,item%d,item%d,item%d\n", p%100, p/100%100, p/10_000, random.IntN(10_000)), nil
	}
}

// point makes a point near one of 50 centres.
func point(i int, random *rand.Rand) gocode.Point {
	centre := rand.NewPCG(random.Uint64N(50), 0)
	vector := make([]float32, 16)
	for d := range vector {
		vector[d] = float32(centre.Uint64()%176 + random.Uint64N(80))
	}
	return gocode.Point{ID: int64(i), Vector: vector}
}

func order(customers int) maker[gocode.Order] {
	return func(i int, random *rand.Rand) gocode.Order {
		customer := skewed(customers, random)
		o := gocode.Order{
			ID: int64(i),
			Customer: gocode.Customer{
				ID:   int64(customer),
				Name: numbered("Customer ", customer),
				City: numbered("City ", random.IntN(500)),
			},
			Items:      make([]gocode.Item, 1+random.IntN(5)),
			Tags:       make([]string, random.IntN(4)),
			Attributes: map[string]string{"channel": oneOf(random, "web", "app", "store")},
		}
		for j := range o.Items {
			sku := numbered("SKU-", skewed(50_000, random))
			o.Items[j] = gocode.Item{SKU: sku, Quantity: 1 + random.Int64N(4), Cents: 100 + random.Int64N(20_000)}
		}
		for j := range o.Tags {
			o.Tags[j] = oneOf(random, "gift", "express", "fragile", "bulk", "first", "returned")
		}
		for range random.IntN(4) {
			o.Attributes[oneOf(random, "locale", "device", "referrer", "variant")] = numbered("value", random.IntN(40))
		}
		if random.IntN(4) == 0 {
			o.Coupon = &gocode.Coupon{Code: numbered("SAVE", random.IntN(100)), Cents: 1 + random.Int64N(1_000)}
		}
		return o
	}
}

func visit(pages, visitors int) encoder {
	return func(b []byte, _ int, random *rand.Rand) ([]byte, error) {
		page, visitor := skewed(pages, random), skewed(visitors, random)
		country := zipf.Rank(60, random)
		return fmt.Appendf(b, "%d,%d,%c%c\n", page, 1e8+visitor, 'A'+country/26, 'A'+country%26), nil
	}
}

// blob makes contents that can't be compressed, like those of images.
func blob(names int) maker[gocode.Blob] {
	return func(i int, random *rand.Rand) gocode.Blob {
		content := make([]byte, 8*(10_000+random.IntN(5_000)))
		for at := 0; at < len(content); at += 8 {
			binary.LittleEndian.PutUint64(content[at:], random.Uint64())
		}
		return gocode.Blob{Name: numbered("image-", random.IntN(names)), Version: int64(i), Content: content}
	}
}

func request(i int, random *rand.Rand) gocode.Request {
	const address = "https://www.site%d.example/products/%d?page=%d&campaign=sale%d"
	browser := oneOf(random, "Firefox", "Chrome", "Safari", "Crawler")
	return gocode.Request{
		URL:    fmt.Sprintf(address, zipf.Rank(200, random), i, random.IntN(10), random.IntN(30)),
		Agent:  fmt.Sprintf("Mozilla/5.0 (X11; Linux x86_64) %s/%d.0", browser, 100+random.IntN(40)),
		Status: 200,
		Bytes:  random.Int64N(100_000),
	}
}

func reading(devices int) maker[gocode.Reading] {
	return func(i int, random *rand.Rand) gocode.Reading {
		return gocode.Reading{
			Device: numbered("device-", random.IntN(devices)),
			Status: oneOf(random, "ok", "ok", "ok", "stale"),
			Time:   1_800_000_000 + int64(i),
			Value:  random.Int64N(10_000),
		}
	}
}

func readingLine(devices int) encoder {
	record := reading(devices)
	return func(b []byte, i int, random *rand.Rand) ([]byte, error) {
		r := record(i, random)
		return fmt.Appendf(b, "%s,%s,%d,%d\n", r.Device, r.Status, r.Time, r.Value), nil
	}
}
