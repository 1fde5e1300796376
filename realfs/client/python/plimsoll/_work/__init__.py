"""The machinery of all workers: `Worker`, `AsyncWorker` and `App.work`."""
