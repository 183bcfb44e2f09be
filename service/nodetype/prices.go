// Prices: the operator's price table. The program has no prices of its own.

package nodetype

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

// HoursPerMonth is the length of an average month.
const HoursPerMonth = 730

// BackupItem is the item whose price is for one GB of snapshots for a month.
const BackupItem = "backup"

const maxTableSize = 4 << 20

// Prices is a price table.
type Prices struct {
	Currency  string     // "" if the table names none
	Offerings []Offering // with one entry for each engine that a row applies to

	rates map[rateKey]float64
}

type rateKey struct{ item, engine string }

// Offering is the price of a reserved node.
type Offering struct {
	NodeType, Engine string
	Years            int
	Upfront, Hourly  float64
}

// Term returns how long a reservation lasts.
func (o Offering) Term() time.Duration { return time.Duration(o.Years) * 365 * 24 * time.Hour }

// Monthly returns the cost of one node for a month, with the upfront payment spread over the term.
func (o Offering) Monthly() float64 { return o.Hourly*HoursPerMonth + o.Upfront/float64(12*o.Years) }

// Type returns ElastiCache's name for the way of payment.
func (o Offering) Type() string {
	switch {
	case o.Upfront == 0:
		return "No Upfront"
	case o.Hourly == 0:
		return "All Upfront"
	}
	return "Partial Upfront"
}

// Rate returns the price of a node type for an hour, or that of BackupItem. A row for the engine takes precedence over one
// for all engines.
func (p *Prices) Rate(item, engine string) (price float64, known bool) {
	if price, known = p.rates[rateKey{strings.ToLower(item), engine}]; !known {
		price, known = p.rates[rateKey{strings.ToLower(item), ""}]
	}
	return price, known
}

// ReadPrices reads a price table from a CSV file.
func ReadPrices(path string) (*Prices, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxTableSize+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxTableSize {
		return nil, fmt.Errorf("%s: a price table can have at most %d MB", path, maxTableSize>>20)
	}
	p, err := parsePrices(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

var engines = []string{"redis", "valkey", "memcached"}

func parsePrices(text []byte) (*Prices, error) {
	sheet, err := readSheet(text, "item", "price")
	if err != nil {
		return nil, err
	}
	t := &priceReader{Prices: &Prices{rates: map[rateKey]float64{}}, decimal: sheet.decimalMark("price", "upfront")}
	for _, row := range sheet.rows {
		if err := t.add(row); err != nil {
			return nil, fmt.Errorf("line %d: %w", row.line, err)
		}
	}
	if len(sheet.rows) == 0 {
		return nil, errors.New("the table has no prices")
	}
	for _, o := range t.offered {
		for _, engine := range engines {
			one := o
			if one.Engine = engine; o.Engine == engine || o.Engine == "" && !t.offers(one) {
				t.Offerings = append(t.Offerings, one)
			}
		}
	}
	return t.Prices, nil
}

// priceReader builds Prices row by row.
type priceReader struct {
	*Prices
	decimal byte       // see sheet.decimalMark
	symbol  string     // the currency that the amounts so far were written with
	offered []Offering // as in the table, where Engine may be empty
}

// offers reports whether the table has a row for the same node type, engine, term and way of payment.
func (t *priceReader) offers(o Offering) bool {
	return slices.ContainsFunc(t.offered, func(x Offering) bool {
		return x.NodeType == o.NodeType && x.Engine == o.Engine && x.Years == o.Years && x.Type() == o.Type()
	})
}

const maxOfferings = 5000

var termText = regexp.MustCompile(`^([13])([.,]0+)? ?(y|yrs?|years?)?$`)

func (t *priceReader) add(row row) (err error) {
	item, engine, term := strings.ToLower(row.cells["item"]), strings.ToLower(row.cells["engine"]), strings.ToLower(row.cells["term"])
	if item == "" || strings.ContainsAny(item, " \t\n") {
		return fmt.Errorf("the item must be a node type, such as cache.t4g.micro, or %s, not %q", BackupItem, row.cells["item"])
	}
	if engine != "" && !slices.Contains(engines, engine) {
		return fmt.Errorf("the engine must be redis, valkey, memcached or empty, not %q", row.cells["engine"])
	}
	o := Offering{NodeType: item, Engine: engine}
	if o.Upfront, err = t.amount(cmp.Or(row.cells["upfront"], "0")); err != nil {
		return fmt.Errorf("upfront: %w", err)
	}
	if price := row.cells["price"]; price != "" || o.Upfront == 0 {
		if o.Hourly, err = t.amount(price); err != nil {
			return fmt.Errorf("price: %w", err)
		}
	}
	if currency := row.cells["currency"]; currency != "" {
		if t.Currency != "" && t.Currency != t.symbol && !strings.EqualFold(t.Currency, currency) {
			return fmt.Errorf("the table mixes the currencies %s and %s", t.Currency, currency)
		}
		t.Currency = strings.ToUpper(currency)
	}
	t.Currency = cmp.Or(t.Currency, t.symbol)
	if term == "" {
		if o.Upfront > 0 {
			return errors.New("an upfront price needs a term")
		}
		if _, twice := t.rates[rateKey{item, engine}]; twice {
			return fmt.Errorf("%s already has a price; reserved nodes need a column named term", item)
		}
		t.rates[rateKey{item, engine}] = o.Hourly
		return nil
	}
	years := termText.FindStringSubmatch(term)
	if years == nil || item == BackupItem {
		return fmt.Errorf("the term must be 1 or 3 years for a reserved node, and otherwise empty, not %q", row.cells["term"])
	}
	switch o.Years = int(years[1][0] - '0'); {
	case t.offers(o):
		return fmt.Errorf("%s already has a price for this term with %s", item, o.Type())
	case len(t.offered) == maxOfferings:
		return fmt.Errorf("the table has more than %d prices of reserved nodes", maxOfferings)
	}
	t.offered = append(t.offered, o)
	return nil
}

// amount parses a price, and checks that its currency symbol is that of the others.
func (t *priceReader) amount(text string) (float64, error) {
	n, symbol, err := parseAmount(text, t.decimal)
	if err != nil {
		return 0, err
	}
	if symbol != "" && t.symbol != "" && symbol != t.symbol {
		return 0, fmt.Errorf("the table mixes the currencies %s and %s", t.symbol, symbol)
	}
	t.symbol = cmp.Or(t.symbol, symbol)
	return n, nil
}
