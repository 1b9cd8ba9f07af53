def pytest_configure(config):
    config.addinivalue_line("markers", "benchmarks: the benchmark runs, at its smallest scale")
