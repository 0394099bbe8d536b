//go:build integration

package postgres

import "testing"

const advisesCascade = "add the option postgres.Cascade()"

func TestReplaceKeepsReferringRows(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems, "ALTER TABLE items ADD parent bigint REFERENCES items ON DELETE CASCADE")
	for action, after := range map[string]string{"CASCADE": "", "SET NULL": "a|", "SET DEFAULT": "a|"} {
		d.exec("DROP TABLE IF EXISTS notes")
		must(t, store(t, items(1, 2), d.url, "items", Replace())) // its own references go with its rows
		early := stage(t, d.url, items(1, 3), Replace())
		d.exec("CREATE TABLE notes (note text, item bigint REFERENCES items ON DELETE "+action+")",
			"INSERT INTO notes VALUES ('a', 1)")
		refused(t, early.commit(), advisesCascade)
		refused(t, early.Begin(t.Context(), "late"), "notes_item_fkey of notes")
		must(t, store(t, items(1, 2), d.url, "items", Upsert("id")))
		d.expect("TABLE notes", "a|1")

		must(t, store(t, items(1, 3), d.url, "items", Replace(), Cascade()))
		d.expect("TABLE notes", after)
	}
}

func TestRepairsKeepReferringRows(t *testing.T) {
	t.Parallel()
	a, b := event{1, 0, "a"}, event{2, 0, "b"}
	for _, options := range [][]WriteOption{{RunColumn("run")}, {RunColumn("run"), Upsert("id")}} {
		p := newPipeline(t, options...)
		p.night(a, b)
		p.exec("CREATE TABLE notes (event int REFERENCES events ON DELETE CASCADE)", "INSERT INTO notes VALUES (2)")
		refused(t, p.redo(0, a), advisesCascade)
		refused(t, p.rebuild(), advisesCascade)
		if len(options) > 1 {
			must(t, p.redo(0, a, b)) // it only updates
		}
		p.expect("TABLE notes", "2")

		p.options = append(options, Cascade())
		must(t, p.redo(0, a))
		p.expect("TABLE notes", "")
	}
}
