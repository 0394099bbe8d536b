package object

import (
	"slices"

	"fletch/internal/base/plan"
)

// identity is that of an object's content. A version never changes, so nothing that is kept of it has to be invalidated.
type identity struct {
	path, stamp string // the stamp has the version and the options, such as the endpoint
	size        int64
}

func identityOf(r *plan.FileRange) identity { return identity{r.Path, r.Stamp, r.Size} }

// cache holds blocks for the tasks of a process. Its owner guards it with a lock.
type cache struct {
	kept  []cached // the oldest first
	bytes int64
}

type cached struct {
	identity
	*block
}

func (c *cache) add(id identity, b *block) {
	c.kept, c.bytes = append(c.kept, cached{id, b.hold()}), c.bytes+int64(len(b.data))
}

// trim removes the oldest blocks until at most so many are left, with at most so many bytes.
func (c *cache) trim(blocks int, bytes int64) {
	for len(c.kept) > blocks || len(c.kept) > 0 && c.bytes > bytes {
		c.remove(0)
	}
}

func (c *cache) remove(i int) {
	c.bytes -= int64(len(c.kept[i].data))
	c.kept[i].release()
	c.kept = slices.Delete(c.kept, i, i+1)
}
