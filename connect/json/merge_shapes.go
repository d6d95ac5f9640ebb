package json

// merge adds the shapes that were found in later rows. It copies the shapes, so that they are
// charged to f.budget.
func (f *keyShapes) merge(later *keyShapes) {
	for i, name := range later.names {
		if s := f.shapeOf([]byte(name)); s != nil {
			s.merge(later.shapes[i], f.budget)
		}
	}
	f.values += later.values
	f.rows += later.rows
	f.truncated = f.truncated || later.truncated
}

func (s *valueShape) merge(later *valueShape, room *keyBudget) {
	s.scalar.Merge(later.scalar)
	s.bare = s.bare || later.bare
	s.quoted = s.quoted || later.quoted
	s.deep = s.deep || later.deep
	if later.list != nil {
		if s.list == nil {
			s.list = &valueShape{}
		}
		s.list.merge(later.list, room)
	}
	if later.object != nil {
		s.objectShapes(room, later.object.depth).merge(later.object)
	}
}
