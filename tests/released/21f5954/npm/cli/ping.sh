redis-cli -p 6379 PING
