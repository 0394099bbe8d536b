package api

import (
	"math"

	"fletch/internal/base/plan"
)

func checkpointsOf(c *plan.Checkpoints) *Checkpoints {
	if c == nil {
		return nil
	}
	return &Checkpoints{Dir: []byte(c.Dir), Resume: c.Resume, Keep: c.Keep, SaveEvery: narrow(c.SaveEvery)}
}

func (c *checker) checkpoints(m *Checkpoints) *plan.Checkpoints {
	if m == nil {
		return nil
	}
	return &plan.Checkpoints{Dir: string(m.GetDir()), Resume: m.GetResume(), Keep: m.GetKeep(), SaveEvery: c.number(m.GetSaveEvery())}
}

func earlierOf(e *plan.Earlier) *Earlier {
	if e == nil {
		return nil
	}
	m := &Earlier{Record: []byte(e.Record), Unversioned: narrowAll(e.Unversioned), Published: narrowAll(e.Published), Notes: Each(e.Notes, Text)}
	for _, s := range e.Stored {
		stored := &Stored{Node: narrow(s.Node), Id: Text(s.ID), Note: Text(s.Note)}
		if seal := s.Seal; seal != nil {
			stored.Seal = &Seal{Layout: Text(seal.Layout), Origin: Text(seal.Origin), Pieces: partsOf(seal.Pieces), Quarantine: partsOf(seal.Quarantine)}
			stored.Seal.Checksums = ChecksumsOf(seal.Checksums)
		}
		m.Stored = append(m.Stored, stored)
	}
	return m
}

func (c *checker) earlier(m *Earlier) *plan.Earlier {
	if m == nil || !c.count("checkpoints", len(m.GetStored()), maxNodes) {
		return nil
	}
	e := &plan.Earlier{Record: string(m.GetRecord()), Unversioned: c.nodes("sources", m.GetUnversioned()), Published: c.nodes("sinks", m.GetPublished()), Notes: m.GetNotes()}
	for _, s := range m.GetStored() {
		stored := plan.Stored{Node: c.index("a checkpoint", s.GetNode(), maxNodes), ID: s.GetId(), Note: s.GetNote()}
		if seal := s.GetSeal(); seal != nil {
			stored.Seal = &plan.Seal{Layout: seal.GetLayout(), Origin: seal.GetOrigin(), Pieces: c.parts(seal.GetPieces()), Quarantine: c.parts(seal.GetQuarantine())}
			stored.Seal.Checksums = c.checksums(seal.GetChecksums())
		}
		e.Stored = append(e.Stored, stored)
	}
	return e
}

func ordersOf(o *plan.Orders) *Orders {
	if o == nil {
		return nil
	}
	return &Orders{
		Omit: narrowAll(o.Omit), Stored: o.Stored, Pieces: partsOf(o.Pieces), Reusable: o.Reusable, RulesId: o.RulesID, Origin: o.Origin, Quarantine: partsOf(o.Quarantine),
		Restores: o.Restores, Resets: narrow(o.Resets), Round: narrow(o.Round), Done: o.Done, Turn: narrow(o.Turn), Saves: o.Saves,
		Stages: narrowAll(o.Stages), BlocksFrom: narrow(o.BlocksFrom), PiecesFrom: narrow(o.PiecesFrom), Skip: partsOf(o.Skip),
		Checksums: ChecksumsOf(o.Checksums),
	}
}

func (c *checker) orders(m *Orders) *plan.Orders {
	if m == nil {
		return nil
	}
	return &plan.Orders{
		Omit: c.nodes("outputs to omit", m.GetOmit()), Stored: m.GetStored(), Pieces: c.parts(m.GetPieces()), Reusable: m.GetReusable(), RulesID: m.GetRulesId(), Origin: m.GetOrigin(),
		Quarantine: c.parts(m.GetQuarantine()), Restores: m.GetRestores(), Resets: c.number(m.GetResets()), Round: c.number(m.GetRound()), Done: m.GetDone(),
		Turn: c.number(m.GetTurn()), Saves: m.GetSaves(), Stages: c.nodes("stages", m.GetStages()), BlocksFrom: c.number(m.GetBlocksFrom()), PiecesFrom: c.number(m.GetPiecesFrom()),
		Skip: c.parts(m.GetSkip()), Checksums: c.checksums(m.GetChecksums()),
	}
}

func (c *checker) number(n int32) int {
	return c.index("a number of rounds or attempts", n, math.MaxInt32)
}

func partsOf(parts []plan.Part) []*Part { return EachAt(parts, partOf) }

func (c *checker) parts(list []*Part) []plan.Part { return Each(list, c.part) }
