package nexmark

import (
	"fmt"
	"io"
	"strconv"
	"time"
)

// flushBytes is the number of bytes to buffer before writing.
const flushBytes = 128 << 10

// Lines writes the given number of events as JSON Lines. All kinds are mixed in one stream, as a
// message broker would deliver them, and event_type indicates which of the three objects is
// present. Lines fails only if events is negative or writing fails.
func Lines(w io.Writer, events int64, seed uint64) error {
	if events < 0 {
		return fmt.Errorf("cannot generate %d events: the count must be 0 or more", events)
	}
	g := New(Rate, seed)
	l := lines{b: make([]byte, 0, flushBytes+4096)}
	var p PersonEvent
	var a AuctionEvent
	var bid BidEvent
	for n := range events {
		switch KindOf(n) {
		case Person:
			g.Person(n, &p)
			l.person(&p)
		case Auction:
			g.Auction(n, &a)
			l.auction(&a)
		case Bid:
			g.Bid(n, &bid)
			l.bid(&bid)
		}
		if len(l.b) >= flushBytes {
			if _, err := w.Write(l.b); err != nil {
				return err
			}
			l.b = l.b[:0]
		}
	}
	_, err := w.Write(l.b)
	return err
}

// lines is a buffer of JSON output. The generated values never need escaping.
type lines struct{ b []byte }

func (l *lines) person(p *PersonEvent) {
	l.b = append(l.b, `{"event_type":0,"person":{"id":`...)
	l.b = strconv.AppendInt(l.b, p.ID, 10)
	l.text("name", p.Name)
	l.text("emailAddress", p.Email)
	l.text("creditCard", p.Card)
	l.text("city", []byte(p.City))
	l.text("state", []byte(p.State))
	l.time("dateTime", p.At)
	l.text("extra", p.Extra)
	l.b = append(l.b, "},\"auction\":null,\"bid\":null}\n"...)
}

func (l *lines) auction(a *AuctionEvent) {
	l.b = append(l.b, `{"event_type":1,"person":null,"auction":{"id":`...)
	l.b = strconv.AppendInt(l.b, a.ID, 10)
	l.text("itemName", a.Item)
	l.text("description", a.Description)
	l.number("initialBid", a.InitialBid)
	l.number("reserve", a.Reserve)
	l.time("dateTime", a.At)
	l.time("expires", a.Expires)
	l.number("seller", a.Seller)
	l.number("category", a.Category)
	l.text("extra", a.Extra)
	l.b = append(l.b, "},\"bid\":null}\n"...)
}

func (l *lines) bid(b *BidEvent) {
	l.b = append(l.b, `{"event_type":2,"person":null,"auction":null,"bid":{"auction":`...)
	l.b = strconv.AppendInt(l.b, b.Auction, 10)
	l.number("bidder", b.Bidder)
	l.number("price", b.Price)
	l.text("channel", []byte(b.Channel))
	l.text("url", []byte(b.URL))
	l.time("dateTime", b.At)
	l.text("extra", b.Extra)
	l.b = append(l.b, "}}\n"...)
}

func (l *lines) name(n string) {
	l.b = append(append(append(l.b, `,"`...), n...), `":`...)
}

func (l *lines) number(name string, v int64) {
	l.name(name)
	l.b = strconv.AppendInt(l.b, v, 10)
}

func (l *lines) text(name string, v []byte) {
	l.name(name)
	l.b = append(append(append(l.b, '"'), v...), '"')
}

func (l *lines) time(name string, ms int64) {
	l.name(name)
	l.b = time.UnixMilli(ms).UTC().AppendFormat(l.b, `"2006-01-02 15:04:05.000"`)
}
