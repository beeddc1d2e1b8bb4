tenants:
  - id: shop
    basic_auth: {username: shop, password_file: /etc/weir/passwords/shop}
  - id: search
    basic_auth: {username: search, password_file: /etc/weir/passwords/search}
