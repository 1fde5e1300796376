"""Adds the jobs of a day, and prints their results. A second run adds only the changes of the document again."""

from jobs import app, books, imports, invoices, pages, reindex

invoice = invoices.options(id="invoice-17").add(17)
for tenant in ("anna", "bert"):
    app.add_all(imports.options(key=tenant, id=f"{tenant}/{sku}").job(tenant, str(sku)) for sku in range(1, 31))
for version in range(1, 6):
    reindex.options(key="prices").add("prices", version)
book = books.options(id="catalogue", after=map(pages.job, range(1, 101))).add("catalogue")
print(invoice.result()["url"])
print(book.result())
