package dag

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// This file defines the stateless operators of continuous queries.

// ViewScan outputs the Chosen columns of the rows in a state. If Weighted is set, Runs hold
// changes, and the output has an additional last column with their weights.
type ViewScan struct {
	Runs     []string     `json:"runs"`
	State    int          `json:"state"`
	Schema   types.Schema `json:"schema"`
	Chosen   []int        `json:"chosen"`
	Weighted bool         `json:"weighted,omitempty"`
}

func (s *ViewScan) check(c *graphChecker, _ []types.Type) (out []types.Type, err error) {
	if c.stage.Tasks != 1 {
		return nil, fmt.Errorf("cannot scan a materialized view in %d tasks", c.stage.Tasks)
	}
	if err := checkPositions(s.Chosen, len(s.Schema)); err != nil {
		return nil, err
	}
	for _, at := range s.Chosen {
		out = append(out, s.Schema[at].Type)
	}
	if s.Weighted {
		out = append(out, types.INT)
	}
	return out, nil
}

func (s *ViewScan) describe(inputNames) string {
	return "scan materialized view [" + strings.Join(s.columnNames(inputNames{}), ", ") + "]"
}

func (s *ViewScan) columnNames(inputNames) (names []string) {
	for _, at := range s.Chosen {
		names = append(names, s.Schema[at].Name)
	}
	return names
}

// Number appends two INT columns: the value of Epoch, and each row's sequence number within its
// task.
type Number struct {
	Epoch   int64 `json:"epoch"`
	BySplit bool  `json:"by_split,omitempty"` // rows are numbered in split order across all tasks
}

func (s *Number) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	return append(slices.Clip(in), types.INT, types.INT), nil
}

func (s *Number) describe(inputNames) string { return "number rows" }

func (s *Number) columnNames(in inputNames) []string {
	return append(slices.Clip(in.first), "epoch", "row")
}

// Discard ends a stage whose only purpose is to update state.
type Discard struct{}

func (s *Discard) check(*graphChecker, []types.Type) ([]types.Type, error) { return nil, nil }

func (s *Discard) describe(inputNames) string { return "discard" }

// Chunked divides the rows of each task into chunks of an unspecified size, and runs Body over each
// chunk separately. It bounds the memory of a step whose results are merged later anyway.
type Chunked struct {
	Body  Body         `json:"body"`
	Out   []types.Type `json:"out"`
	Names []string     `json:"names"`
}

func (s *Chunked) check(c *graphChecker, in []types.Type) ([]types.Type, error) {
	if len(s.Names) != len(s.Out) {
		return nil, errors.New("invalid chunked operator")
	}
	return s.Out, s.Body.check(c, s.Out, in)
}

func (s *Chunked) describe(inputNames) string { return "in chunks" }

func (s *Chunked) columnNames(inputNames) []string { return s.Names }
