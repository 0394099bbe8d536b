package jsonio

// noteFirst looks at the first record. If it has none of the fields, it may be a wrapper around the real records.
func (r *reader) noteFirst() {
	r.hadRecord = true
	if r.fields.Add(r.records.Seen()); !r.scalar && !r.fields.Any() {
		r.wrapperAdvice = r.advice()
	}
}

// reportFields votes on the fields that no record of the split has.
func (r *reader) reportFields() {
	if r.fields.Add(r.records.Seen()); r.fields.Any() {
		r.wrapperAdvice = ""
	}
	r.fields.Report(r.warn, r.hadRecord, r.wrapperAdvice)
	r.fields.ReportRenamed(r.stop, r.wrapperAdvice)
}

// Suspects implements exec.Suspecter.
func (r *reader) Suspects() bool {
	r.fields.Add(r.records.Seen())
	return r.fields.SeemsRenamed()
}
