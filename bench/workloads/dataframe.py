"""Joins, groups, sorts and pivots a table of sales with pandas."""

import numpy as np
import pandas as pd

SALES = 1_800_000
CUSTOMERS = 200_000


def main() -> None:
    random = np.random.default_rng(1)
    customers = pd.DataFrame({
        "customer": np.arange(CUSTOMERS),
        "city": [f"city {number}" for number in random.integers(0, 500, CUSTOMERS)],
    })
    sales = pd.DataFrame({
        "customer": random.integers(0, CUSTOMERS, SALES),
        "day": np.sort(random.integers(0, 365, SALES)),
        "product": random.zipf(1.3, SALES) % 10_000,
        "quantity": random.integers(1, 20, SALES),
        "cents": random.integers(50, 20_000, SALES),
    })
    sales["revenue"] = sales["quantity"] * sales["cents"]
    sales = sales.merge(customers, on="customer", how="left")
    print(sales.groupby("city")["revenue"].agg(["sum", "mean", "max"]).to_csv())
    print(sales.groupby("product")["customer"].nunique().nlargest(100).to_csv())
    sales["running"] = sales.groupby("customer")["revenue"].cumsum()
    print(sales[sales["quantity"] > 15].sort_values(["running", "customer"]).tail(100).to_csv())
    sales["week"] = sales["day"] // 7
    print(sales.pivot_table(index="city", columns="week", values="revenue", aggfunc="sum").to_csv())


if __name__ == "__main__":
    main()
