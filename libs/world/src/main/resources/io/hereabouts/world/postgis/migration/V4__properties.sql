-- What else is known of an entity, such as its name: a JSON object of texts. No neighborhood depends on it.
ALTER TABLE hereabouts.entity
    ADD COLUMN properties jsonb NOT NULL DEFAULT '{}' CHECK (jsonb_typeof(properties) = 'object');
