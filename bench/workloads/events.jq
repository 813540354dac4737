# Groups generated events by user, and summarizes the groups.
[range(500000) | {user: (. * 7919 % 100003), path: "/items/\(. * 31 % 5003)", cents: (. * 40503 % 19997)}]
| group_by(.user)
| map({user: .[0].user, events: length, cents: (map(.cents) | add)})
| {users: length, events: (map(.events) | add), top: max_by(.cents)}
