package main

import (
	"fletch/engine"
	"fletch/format/parquetio"
)

// Nearly all columns but the primary keys have nulls.
type (
	integer = engine.Optional[int64]
	float   = engine.Optional[float64]
	text    = engine.Optional[string]
	money   = engine.Optional[decimal]
	decimal = engine.Decimal[engine.Places2]
	match   = engine.Match
	option  = parquetio.Option
)

var where, anyOf, allOf, date = parquetio.Where, parquetio.AnyOf, parquetio.AllOf, engine.NewDate

// months2000 selects the twelve months of 2000 from date_dim.
var months2000 = where("d_month_seq", "between", 1200, 1211)

// database is a directory with a Parquet file for each table.
type database struct {
	job *engine.Job
	dir string
}

func read[T any](db database, table string, options ...option) engine.Dataset[T] {
	engine.Helper()
	return parquetio.Read[T](db.job, db.dir+"/"+table+".parquet", options...)
}

// The primary keys of dimensions.
type (
	key    struct{ Key int64 }
	dayKey struct {
		Key int64 `fletch:"d_date_sk"`
	}
	timeKey struct {
		Key int64 `fletch:"t_time_sk"`
	}
	storeKey struct {
		Key int64 `fletch:"s_store_sk"`
	}
	addressKey struct {
		Key int64 `fletch:"ca_address_sk"`
	}
	profileKey struct {
		Key int64 `fletch:"cd_demo_sk"`
	}
	householdKey struct {
		Key int64 `fletch:"hd_demo_sk"`
	}
	promotionKey struct {
		Key int64 `fletch:"p_promo_sk"`
	}
	reasonKey struct {
		Key int64 `fletch:"r_reason_sk"`
	}
	siteKey struct {
		Key int64 `fletch:"web_site_sk"`
	}
	primaryKey interface {
		dayKey | timeKey | storeKey | addressKey | profileKey | householdKey | promotionKey | reasonKey | siteKey
	}
)

// keys reads the keys of a dimension's rows that match the conditions.
func keys[K primaryKey](db database, table string, conditions ...option) engine.Dataset[key] {
	engine.Helper()
	return engine.Map(read[K](db, table, conditions...), func(k K) key { return key(k) })
}

func (db database) days(conditions ...option) engine.Dataset[key] {
	engine.Helper()
	return keys[dayKey](db, "date_dim", conditions...)
}

// among keeps the facts whose foreign key is in a dimension.
func among[F any](facts engine.Dataset[F], dimension engine.Dataset[key], foreign func(*F) *integer) engine.Dataset[F] {
	engine.Helper()
	return engine.SemiJoinOn(facts, dimension, func(f *F, k *key) match { return engine.Equal(&foreign(f).Value, &k.Key) })
}

// The columns that several queries read.
type (
	itemID struct {
		Key int64  `fletch:"i_item_sk"`
		ID  string `fletch:"i_item_id"`
	}
	resident struct {
		Key     int64   `fletch:"c_customer_sk"`
		Address integer `fletch:"c_current_addr_sk"`
	}
	storeSale struct {
		Day   integer `fletch:"ss_sold_date_sk"`
		Item  int64   `fletch:"ss_item_sk"`
		Price money   `fletch:"ss_ext_sales_price"`
	}
	// home is where the customer with the key lives.
	home struct {
		Key        int64
		Zip, State text
	}
)
