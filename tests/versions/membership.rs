//! Meeting and forgetting nodes, and shard IDs.
