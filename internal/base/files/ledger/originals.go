package ledger

import (
	"cmp"
	"context"
	"slices"

	"fletch/internal/base/plan"
)

// originals has the consumed files that listed ones may repeat. The keys say which are wanted.
type originals struct {
	names map[string]string    // by head
	moves map[stamp][]original // only vanished ones
	// The search ends when no name is empty, and no stamp lacks an original for each of its listed files.
	unnamed int
	lacking map[stamp]int
}

// stamp is what a file keeps when it is moved.
type stamp struct {
	size          int64
	version, head string
}

func stampOf(in Input) stamp { return stamp{in.Size, in.Version, in.Head} }

// original is a consumed file under its latest name.
type original struct {
	Input
	arguments Arguments
}

// want asks for the originals of a listed file. matches are its consumed prefixes, and repeated is the head of one.
func (o *originals) want(f Input, matches []prefix, repeated string) {
	if _, wanted := o.names[repeated]; repeated != "" && !wanted {
		o.names[repeated] = ""
		o.unnamed++
	}
	for _, p := range matches {
		if f.OnDisk() && p.length == f.length {
			o.lacking[stamp{f.Size, f.Version, p.head}]++
		}
	}
}

func (o *originals) isComplete() bool { return o.unnamed == 0 && len(o.lacking) == 0 }

func (p *Position) findOriginals(ctx context.Context, o *originals, source Files) error {
	if o.isComplete() {
		return nil
	}
	var failed error
	passed := map[[2]string]bool{} // names and versions that a later entry has recorded again, or moved
	err := p.ledger.each(ctx, 0, func(e *Entry) bool {
		for _, in := range e.Inputs {
			if in.Use == Loaded || e.Position != p.Name {
				continue
			}
			if name, wanted := o.names[in.Head]; wanted && name == "" {
				o.names[in.Head] = in.Name
				o.unnamed--
			}
			if o.lacking[stampOf(in)] == 0 || passed[[2]string{in.Name, in.Version}] {
				continue
			}
			passed[[2]string{in.Name, in.Version}] = true
			if in.Use == Moved {
				passed[[2]string{in.Was, in.Version}] = true
			}
			if failed = o.addIfGone(original{in, e.Arguments()}, source); failed != nil {
				return false
			}
		}
		return !o.isComplete() && e.Repair != plan.Rebuild
	})
	return cmp.Or(err, failed)
}

// addIfGone adds a file that may have moved. One that is still there must not end the search for an equal one.
func (o *originals) addIfGone(was original, source Files) error {
	if gone, err := source.IsGone(was.Input); !gone || err != nil {
		return err
	}
	key := stampOf(was.Input)
	o.moves[key] = append(o.moves[key], was)
	if o.lacking[key]--; o.lacking[key] == 0 {
		delete(o.lacking, key)
	}
	return nil
}

// claim returns the vanished file that a listed one is, or nil. Each stands for only one.
func (o *originals) claim(f Input) *original {
	for _, head := range []string{f.Head, f.storedHead} {
		key := stamp{f.Size, f.Version, head}
		for i, was := range o.moves[key] {
			if f.IsMoveOf(was.Input) {
				o.moves[key] = slices.Delete(o.moves[key], i, i+1)
				return &was
			}
		}
	}
	return nil
}
