package local_test

import (
	"encoding/hex"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/descriptorpb"

	"fletch/engine"
	_ "fletch/engine/protobuf"
)

// thirds is a key of several strings. The value decides where they are cut, so different keys have the same bytes.
type thirds struct{ First, Second, Third string }

func thirdsOf(r kv) thirds {
	key := r.Key + strings.Repeat("/long", int(r.Value&1)*8)
	first := min(int(r.Value>>1&3), len(key))
	second := (first + len(key)) / 2
	return thirds{key[:first], key[first:second], key[second:]}
}

// String differs for different keys, whatever bytes they have.
func (t thirds) String() string {
	return fmt.Sprintf("%s%s%s:%d:%d", t.First, t.Second, t.Third, len(t.First), len(t.Second))
}

// byThirds returns the records by these keys, and the same with the keys as text.
func byThirds(s stream) (engine.Dataset[engine.KV[thirds, int64]], []kv) {
	keyed := engine.Map(s.in, func(r kv) engine.KV[thirds, int64] { return engine.Pair(thirdsOf(r), r.Value) })
	return keyed, each(s.want, func(r kv) []kv { return []kv{engine.Pair(thirdsOf(r).String(), r.Value)} })
}

// totals is the naive form of a grouping that calls total.
func totals(in []kv) (out []kv) {
	for key, values := range sortedGroups(in) {
		out = append(out, engine.Pair(key, total(slices.Values(values))))
	}
	return out
}

// groupedAs is a step that groups values in another form. Decoding must give the record again.
func groupedAs[V any](encode func(kv) V, decode func(V) kv) func(s, _ stream) stream {
	return func(s, _ stream) stream {
		keyed := engine.Map(s.in, func(r kv) engine.KV[string, V] { return engine.Pair(r.Key, encode(r)) })
		grouped := engine.GroupByKey(keyed, func(key string, all iter.Seq[V]) iter.Seq[kv] {
			var values []int64
			for _, v := range slices.Collect(all) { // later values must not have overwritten earlier ones
				if r := decode(v); r.Key == key {
					values = append(values, r.Value)
				}
			}
			return slices.Values([]kv{engine.Pair(key, total(slices.Values(values)))})
		})
		return stream{grouped, totals(s.want), true}
	}
}

func toMessage(r kv) *descriptorpb.UninterpretedOption {
	part := &descriptorpb.UninterpretedOption_NamePart{NamePart: new(strconv.FormatInt(r.Value/2, 10))}
	return &descriptorpb.UninterpretedOption{
		StringValue: []byte(r.Key), NegativeIntValue: new(r.Value - r.Value/2), Name: []*descriptorpb.UninterpretedOption_NamePart{part},
	}
}

func fromMessage(m *descriptorpb.UninterpretedOption) kv {
	return engine.Pair(string(m.GetStringValue()), m.GetNegativeIntValue()+mustParse(m.GetName()[0].GetNamePart()))
}

// document has what decoding JSON leaves in an any.
type document struct{ Body any }

func toDocument(r kv) document {
	value := []any{strconv.FormatInt(r.Value, 10), nil, true}
	return document{map[string]any{"key": hex.EncodeToString([]byte(r.Key)), "value": value}}
}

func fromDocument(d document) kv {
	body := d.Body.(map[string]any)
	key, err := hex.DecodeString(body["key"].(string))
	if err != nil {
		panic(err)
	}
	return engine.Pair(string(key), mustParse(body["value"].([]any)[0].(string)))
}

func mustParse(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic(err)
	}
	return n
}

// encodingSteps are the steps of random jobs whose keys or values have an encoding of their own.
var encodingSteps = []step{
	{"Reduce by several strings", func(s, _ stream) stream {
		keyed, named := byThirds(s)
		sums := engine.Map(engine.Reduce(keyed, add), func(r engine.KV[thirds, int64]) kv { return engine.Pair(r.Key.String(), r.Value) })
		return stream{sums, pairs(fold(named, add)), true}
	}},
	{"GroupByKey by several strings", func(s, _ stream) stream {
		keyed, named := byThirds(s)
		grouped := engine.GroupByKey(keyed, func(key thirds, values iter.Seq[int64]) iter.Seq[kv] {
			return slices.Values([]kv{engine.Pair(key.String(), total(values))})
		})
		return stream{grouped, totals(named), true}
	}},
	{"GroupByKey of messages", groupedAs(toMessage, fromMessage)},
	{"GroupByKey of documents", groupedAs(toDocument, fromDocument)},
}
