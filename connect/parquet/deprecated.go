package parquet

// Spread is the former name of ValueRange.
//
// Deprecated: Use ValueRange.
func (s *Source) Spread(column int) (least, most float64, ok bool) {
	return s.ValueRange(column)
}

// Texts is the former name of DistinctTexts.
//
// Deprecated: Use DistinctTexts.
func (s *Source) Texts(column int) (n float64, ok bool) {
	return s.DistinctTexts(column)
}
