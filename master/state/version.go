package state

// Raise raises the cluster's version, which all masters have been seen to support. It never lowers it.
type Raise struct{ Version uint32 }

func (c Raise) apply(m *Machine) (Outcome, error) { //nolint:unparam // the interface asks for it
	m.version = max(m.version, c.Version)
	return Outcome{}, nil
}

// Version returns the cluster's version; zero if it was never raised.
func (m *Machine) Version() uint32 { return m.version }
