package gocode

import (
	"bufio"
	"errors"
	"io"
	"iter"

	"google.golang.org/protobuf/encoding/protodelim"

	"fletch/bench/gocode/orderpb"
)

// Order is a record with nested structs, slices, a map and a pointer.
type Order struct {
	ID         int64
	Customer   Customer
	Items      []Item   `parquet:",list"`
	Tags       []string `parquet:",list"`
	Attributes map[string]string
	Coupon     *Coupon
}

// Customer is who has placed an order.
type Customer struct {
	ID         int64
	Name, City string
}

// Item is a line of an order.
type Item struct {
	SKU             string
	Quantity, Cents int64
}

// Coupon is a discount on an order.
type Coupon struct {
	Code  string
	Cents int64
}

// Account sums up the orders of a customer. Name and City are those of the order with the highest ID.
type Account struct {
	Customer                            int64
	Name, City                          string
	Orders, WebOrders                   int64
	Cents, Discount, DistinctSKUs, Tags int64
}

// SumOrders returns the account of a customer.
func SumOrders(customer int64, orders iter.Seq[Order]) Account {
	account := Account{Customer: customer}
	skus := map[string]struct{}{}
	latest := int64(-1)
	for o := range orders {
		account.Orders++
		account.Tags += int64(len(o.Tags))
		if o.ID > latest {
			latest = o.ID
			account.Name = o.Customer.Name
			account.City = o.Customer.City
		}
		if o.Attributes["channel"] == "web" {
			account.WebOrders++
		}
		if o.Coupon != nil {
			account.Discount += o.Coupon.Cents
		}
		for _, item := range o.Items {
			account.Cents += item.Quantity * item.Cents
			skus[item.SKU] = struct{}{}
		}
	}
	account.DistinctSKUs = int64(len(skus))
	return account
}

// SumMessages is SumOrders for protobuf messages.
func SumMessages(customer int64, orders iter.Seq[*orderpb.Order]) Account {
	account := Account{Customer: customer}
	skus := map[string]struct{}{}
	latest := int64(-1)
	for o := range orders {
		account.Orders++
		account.Tags += int64(len(o.GetTags()))
		account.Discount += o.GetCoupon().GetCents()
		if o.GetId() > latest {
			latest = o.GetId()
			account.Name = o.GetCustomer().GetName()
			account.City = o.GetCustomer().GetCity()
		}
		if o.GetAttributes()["channel"] == "web" {
			account.WebOrders++
		}
		for _, item := range o.GetItems() {
			account.Cents += item.GetQuantity() * item.GetCents()
			skus[item.GetSku()] = struct{}{}
		}
	}
	account.DistinctSKUs = int64(len(skus))
	return account
}

// ReadMessages emits the length-delimited messages of a file.
func ReadMessages(file io.Reader, emit func(*orderpb.Order)) error {
	buffered := bufio.NewReader(file)
	for {
		order := new(orderpb.Order)
		err := protodelim.UnmarshalFrom(buffered, order)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		emit(order)
	}
}
