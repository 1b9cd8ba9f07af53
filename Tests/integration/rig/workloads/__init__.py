"""What clients do. Each file of this folder that defines a `Workload` is one, under the name of the file."""
import importlib
import pkgutil

from ..workload import Workload

for _module in pkgutil.iter_modules(__path__):
    importlib.import_module(f"{__name__}.{_module.name}")

WORKLOADS = {workload.name: workload for workload in Workload.__subclasses__()}
