"""A Python worker for this example's scheduler, which prints its address when it starts:

pip install ./python
python examples/remote/worker.py 127.0.0.1:43210
"""

import sys

import escapement

worker = escapement.Worker(sys.argv[1], edition=2027)


@worker.task("image.resize", timeout=30)
def resize(image: str) -> str:
    run = escapement.current()
    print(f"[{worker.name}] resizing {image}, attempt {run.attempt}")
    run.sleep(1)
    return f"small {image}, by python"


worker.run()  # until SIGTERM or Ctrl-C
