plumbline_tests(test_embed_partition DEPS plumbline::partition)
