"""Functions as jobs: `App` and what belongs to it."""
