package api

import "fletch/internal/base/plan"

// ChecksumsOf returns the messages for checksums.
func ChecksumsOf(all plan.Checksums) []*Checksum {
	return Each(all, func(s plan.Summed) *Checksum {
		return &Checksum{Node: narrow(s.Node), Fork: s.Fork, Sum: s.Sum, Scale: s.Scale}
	})
}

// PlanChecksums returns the checksums in messages.
func PlanChecksums(list []*Checksum) (plan.Checksums, error) {
	c := &checker{message: "Checksum"}
	all := c.checksums(list)
	return all, c.err
}

func (c *checker) checksums(list []*Checksum) plan.Checksums {
	if !c.count("checksums", len(list), 2*maxNodes) { // an exchange may also be a fork
		return nil
	}
	return Each(list, func(m *Checksum) plan.Summed {
		return plan.Summed{
			Node: c.index("a checksum's node", m.GetNode(), maxNodes), Fork: m.GetFork(),
			Sum: m.GetSum(), Scale: m.GetScale(),
		}
	})
}
