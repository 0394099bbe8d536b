package tablewrites

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/internal/base/files/object"
	"fletch/local"
)

// foreign returns a Delta Lake table with writer features, properties, and metadata of the column n. Its columns have physical names.
func foreign(t *testing.T, features, properties, metadata string) *lake {
	l := newLake(t, "delta")
	column := `{"name":%q,"type":%q,"nullable":true,"metadata":{%s"delta.columnMapping.id":%d,"delta.columnMapping.physicalName":"col-%[4]d"}}`
	schema := `{"type":"struct","fields":[` + fmt.Sprintf(column, "N", "long", metadata, 1) + "," + fmt.Sprintf(column, "Part", "string", "", 2) + "]}"
	l.log(`{"commitInfo":{"inCommitTimestamp":9000000000000}}`,
		`{"protocol":{"minReaderVersion":2,"minWriterVersion":7,"writerFeatures":[`+features+`"columnMapping"]}}`,
		fmt.Sprintf(`{"metaData":{"id":"t","format":{"provider":"parquet"},"schemaString":%q,"partitionColumns":["Part"],`+
			`"configuration":{%s"delta.columnMapping.mode":"id"}}}`, schema, properties))
	return l
}

func TestRulesThatAreRefused(t *testing.T) {
	for want, l := range map[string]*lake{
		`writer feature "icebergCompatV2"`: foreign(t, `"icebergCompatV2",`, "", ""),
		`CHECK constraint "positive"`:      foreign(t, "", `"delta.constraints.positive":"n > 0",`, ""),
		"delta.appendOnly":                 foreign(t, "", `"delta.appendOnly":"true",`, ""),
		`invariant on column "N"`:          foreign(t, "", "", `"delta.invariants":"{}",`),
		`generated column "N"`:             foreign(t, "", "", `"delta.generationExpression":"1",`),
		`identity column "N"`:              foreign(t, "", "", `"delta.identity.start":1,`),
		"has a default":                    foreign(t, "", "", `"CURRENT_DEFAULT":"1",`),
		"":                                 foreign(t, `"checkConstraints","generatedColumns",`, "", ""),
	} {
		l.outcome(put(l, []struct{ Part string }{{"a"}}, sink.Replace()), want)
	}
	for want, change := range map[string]func(jsonObject){
		"only version 2": func(meta jsonObject) { meta["format-version"] = 3 },
		"encryption":     func(meta jsonObject) { meta["properties"] = jsonObject{"encryption.key-id": "k"} },
		"earlier partition spec": func(meta jsonObject) {
			next := jsonObject{"spec-id": 1, "fields": []jsonObject{{"field-id": 1001, "source-id": 2, "name": "n", "transform": "identity"}}}
			meta["partition-specs"], meta["default-spec-id"] = append(meta["partition-specs"].([]any), next), 1
		},
	} {
		l := newLake(t, "iceberg")
		l.add("a1")
		l.catalog.edit(change)
		l.outcome(put(l, rows("b1"), l.partitions), want)
	}
}

func TestCreateAmongOtherFiles(t *testing.T) {
	l := newLake(t, "disk")
	must(0, os.Mkdir(l.root+"/day=1", 0o777))
	l.outcome(put(l, rows("a1")), "files such as day=1")
}

func TestRowIDsAndTimesRise(t *testing.T) {
	l := foreign(t, `"rowTracking","domainMetadata","inCommitTimestamp",`, `"delta.enableInCommitTimestamps":"true","delta.checkpointInterval":"1",`, "")
	l.add("a1 a2")
	l.add("a3", l.partitions)
	l.expect("a3")
	commit := l.text(l.names("02.json")[0])
	for _, want := range []string{
		`{"commitInfo":{"inCommitTimestamp":9000000000002,`, `"baseRowId":2,"defaultRowCommitVersion":2`, `"baseRowId":0,"defaultRowCommitVersion":1`,
		`rowIdHighWaterMark\":2`, `"partitionValues":{"col-2":"a"}`, `\"minValues\":{\"col-1\":3}`,
	} {
		if !strings.Contains(commit, want) {
			t.Errorf("the commit lacks %s:\n%s", want, commit)
		}
	}
}

func TestCheckpointKeepsWhatOthersNeed(t *testing.T) {
	l := foreign(t, `"domainMetadata",`, "", "")
	l.log(`{"txn":{"appId":"stream","version":1}}`, `{"add":{"path":"gone","size":1}}`, `{"remove":{"path":"back","deletionTimestamp":9000000000000}}`,
		`{"domainMetadata":{"domain":"kept","configuration":"1"}}`, `{"domainMetadata":{"domain":"dropped","configuration":"1"}}`)
	l.log(`{"txn":{"appId":"stream","version":2}}`, `{"remove":{"path":"gone","deletionTimestamp":9000000000000}}`, `{"remove":{"path":"old","deletionTimestamp":1}}`,
		`{"add":{"path":"back","size":1,"tags":{"k":"v"}}}`, `{"domainMetadata":{"domain":"dropped","removed":true}}`)
	l.expire()
	l.expire()
	type action struct {
		Txn            *struct{ Version int64 }
		DomainMetadata *struct{ Domain string }
		Remove         *struct{ Path string }
		Add            *struct{ Tags map[string]string }
	}
	file := t.TempDir() + "/copy.parquet"
	must(0, os.WriteFile(file, []byte(l.text(l.names("checkpoint.parquet")[0])), 0o666))
	got := must(local.Collect(t.Context(), engine.Map(parquetio.Read[action](newJob(), file), func(a action) string {
		return strings.Trim(strings.ReplaceAll(fmt.Sprint(a.Txn, a.DomainMetadata, a.Remove, a.Add), "<nil>", ""), " &{}")
	})))
	if slices.Sort(got); strings.Join(got, ",") != ",,2,gone,kept,map[],map[],map[k:v]" {
		t.Errorf("the checkpoint has %q", got)
	}
}

func TestCheckpointDoesNotDropSidecars(t *testing.T) {
	l := foreign(t, "", `"delta.checkpointInterval":"1",`, "")
	l.add("a1")
	classic := l.names("checkpoint.parquet")[0]
	content := l.text(classic)
	for key, text := range map[string]string{
		"t/_delta_log/_sidecars/s.parquet":                 content,
		strings.TrimSuffix(classic, "parquet") + "v2.json": l.text(l.names("00.json")[0]) + fmt.Sprintf("\n"+`{"sidecar":{"path":"s.parquet","sizeInBytes":%d}}`, len(content)),
	} {
		must(l.Memory.Put(t.Context(), key, []byte(text), object.Condition{}))
	}
	must(0, l.Delete(t.Context(), classic))
	l.add("a2")
	l.expect("a1 a2")
}
