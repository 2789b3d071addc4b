-- The positions on the topics of a rule that arrived before this time were recorded without that rule, and are kept as
-- positions too. Null if no such time is known.
ALTER TABLE recordings ADD COLUMN positions_before ${time};
