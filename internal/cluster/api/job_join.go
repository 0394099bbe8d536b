package api

import "fletch/report"

func jobJoinOf(j *report.Join) *JobJoin {
	return &JobJoin{
		Node:     narrow(j.Node),
		Operator: Text(j.Operator),
		Site:     Text(j.Site),
		MultiWay: j.MultiWay,
		Inputs:   EachAt(j.Inputs, jobJoinInputOf),
		Rows:     j.Rows,
	}
}

func jobJoinInputOf(in *report.JoinInput) *JobJoinInput {
	return &JobJoinInput{
		Name:       Text(in.Name),
		Depth:      narrow(in.Depth),
		Rows:       in.Rows,
		JoinedRows: in.JoinedRows,
		Filters:    EachAt(in.Filters, jobJoinFilterOf),
	}
}

func jobJoinFilterOf(f *report.JoinFilter) *JobJoinFilter {
	return &JobJoinFilter{KeysOf: Text(f.KeysOf), Dropped: f.Dropped, AfterJoin: f.AfterJoin}
}

func (c *checker) jobJoin(m *JobJoin) report.Join {
	return report.Join{
		Node:     c.index("a join's node", m.GetNode(), maxNodes),
		Operator: m.GetOperator(),
		Site:     m.GetSite(),
		MultiWay: m.GetMultiWay(),
		Inputs:   Each(m.GetInputs(), c.jobJoinInput),
		Rows:     c.size("a join's rows", m.GetRows()),
	}
}

func (c *checker) jobJoinInput(m *JobJoinInput) report.JoinInput {
	return report.JoinInput{
		Name:       m.GetName(),
		Depth:      c.index("the depth of a join's input", m.GetDepth(), maxNodes),
		Rows:       c.size("the rows of a join's input", m.GetRows()),
		JoinedRows: c.size("its joined rows", m.GetJoinedRows()),
		Filters:    Each(m.GetFilters(), c.jobJoinFilter),
	}
}

func (c *checker) jobJoinFilter(m *JobJoinFilter) report.JoinFilter {
	return report.JoinFilter{KeysOf: m.GetKeysOf(), Dropped: c.size("a filter's rows", m.GetDropped()), AfterJoin: m.GetAfterJoin()}
}
