package budget

// Common is memory that several attempts use together, such as a table that all of them read. It counts once, and belongs to none of their
// shares. The shares divide what is left of the pool. All methods may be called from any goroutine.
//
// A waiting attempt is still guaranteed the minimum that a share has without common memory. It may itself use the common memory, and would
// otherwise wait forever. So the pool may be overdrawn by the amount of common memory.
type Common struct {
	pool *Pool
	part int64 // it takes memory while all common memory is within this part of the limit
	used int64 // guarded by the pool's lock
}

// NewCommon returns an empty Common. Its owner ends it with Close.
func (p *Pool) NewCommon() *Common { return &Common{pool: p, part: commonPart} }

// NewCache is NewCommon for data that only saves time. It leaves room for other common memory.
func (p *Pool) NewCache() *Common { return &Common{pool: p, part: cachePart} }

// HasRoomForCaches reports whether the common memory is within the limit of caches.
func (p *Pool) HasRoomForCaches() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mu.common <= p.mu.limit/cachePart
}

// Cores returns how many attempts can work on common memory at a time.
func (p *Pool) Cores() int { return p.cores }

// CoresPerShare returns how many cores there are for each share that has a seat, if that many seats exist.
func (p *Pool) CoresPerShare() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return int(min(int64(p.cores), p.seatsLocked()) / max(p.mu.shares, 1))
}

// A quarter of the limit may be taken in common, and an eighth by caches.
const (
	commonPart = 4
	cachePart  = 8
)

// Take takes n bytes if they are free and within the limit for common memory. It never waits, because common memory may be held for a long
// time. Loans count as free: they are brief, and a refusal lasts for a whole stage.
func (c *Common) Take(n int64) bool {
	assert(n)
	p := c.pool
	p.mu.Lock()
	defer p.unlock()
	if n > p.mu.limit/c.part-p.mu.common || n > p.mu.limit-p.mu.common-p.mu.asideBytes-p.mu.used+p.mu.lent {
		return false
	}
	p.mu.common += n
	c.used += n
	return true
}

// Must takes n bytes even beyond the limit, for data that can't spill. The shares are refused until they have made room.
// The owner keeps within MostCommon.
func (c *Common) Must(n int64) {
	assert(n)
	c.pool.mu.Lock()
	defer c.pool.unlock()
	c.pool.mu.common += n
	c.used += n
}

// MostCommon returns how much common memory an attempt may need without failing. Like Share.Most, it does not fall.
func (p *Pool) MostCommon() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mu.greatest / commonPart
}

// Give returns n bytes that were taken.
func (c *Common) Give(n int64) {
	assert(n)
	c.pool.mu.Lock()
	defer c.pool.unlock()
	c.giveLocked(n)
}

// Close returns everything.
func (c *Common) Close() {
	c.pool.mu.Lock()
	defer c.pool.unlock()
	c.giveLocked(c.used)
}

func (c *Common) giveLocked(n int64) {
	c.used -= n
	c.pool.mu.common -= n
}

// forSharesLocked returns what the shares divide. The limit may have fallen since common memory was taken.
func (p *Pool) forSharesLocked() int64 {
	return max(p.mu.limit-p.mu.common-p.mu.asideBytes, p.mu.limit/2)
}
