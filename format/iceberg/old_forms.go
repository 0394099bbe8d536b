package iceberg

// mayStoreValue is also true for a commit of version 1.9, whose summary has no hash at all.
func (s *snapshot) mayStoreValue() bool {
	return s.Summary.Engine == engineName && s.Summary.Value != noValue
}
