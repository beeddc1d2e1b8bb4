tenants:
  - id: shop
    basic_auth: {username: shop, password_file: /etc/weir/passwords/shop}
  - id: payroll
    basic_auth: {username: payroll, password_file: /etc/weir/passwords/payroll}
