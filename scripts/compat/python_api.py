"""Describes the public API of the Python package, for python.go.

It reads a JSON object of sources by module name, and prints one of properties by API
element. The sources are parsed instead of imported, so no dependency is needed.
"""

import ast
import json
import sys
from collections.abc import Iterator

Elements = Iterator[tuple[str, str]]
Function = ast.FunctionDef | ast.AsyncFunctionDef


class Package:
    def __init__(self, sources: dict[str, str]) -> None:
        self._modules = {name: ast.parse(text, name) for name, text in sources.items()}

    def describe(self) -> Elements:
        for module in filter(is_public, self._modules):
            exports = self._find(module, "__all__")[1]
            if not isinstance(exports, ast.Assign):
                sys.exit(f"module {module} has no __all__")
            for name in ast.literal_eval(exports.value):
                path = f"escapement.{module}.{name}".replace(".__init__.", ".")
                home, node = self._find(module, name)
                if isinstance(node, ast.ClassDef):
                    yield from self._describe_class(path, home, node)
                elif isinstance(node, Function):
                    yield from describe_function(path, node)
                elif node:
                    yield path, "attribute"

    def _find(self, module: str, name: str) -> tuple[str, ast.stmt | None]:
        """Return the module and statement that define a name, following relative imports."""
        for node in reversed(self._modules[module].body):
            if isinstance(node, ast.ImportFrom) and node.level and node.module:
                for alias in node.names:
                    if (alias.asname or alias.name) == name:
                        return self._find(node.module, alias.name)
            elif defined_name(node) == name:
                return module, node
        return module, None

    def _describe_class(self, path: str, module: str, cls: ast.ClassDef) -> Elements:
        yield path, "class"
        members: dict[str, ast.stmt] = {}
        required = set()
        for base in self._lineage(module, cls):
            bases = [ast.unparse(name) for name in base.bases]
            yield from ((f"{path} base {name}", "") for name in bases if is_public(name))
            yield from ((f"{path}.{name}", "attribute") for name in instance_attributes(base))
            members |= {defined_name(node): node for node in base.body}
            required |= required_members(base)

        yield f"{path} required members", str(sorted(required))
        for name in filter(is_public, members):
            if name == "__init__" and cls.name == "Execution":  # only the package creates one
                continue
            node = members[name]
            if isinstance(node, Function):
                yield from describe_function(f"{path}.{name}", node)
                continue
            yield f"{path}.{name}", "attribute"
            if isinstance(node, ast.Assign | ast.AnnAssign) and node.value:
                yield f"{path}.{name} default", ast.unparse(node.value)

    def _lineage(self, module: str, cls: ast.ClassDef) -> Iterator[ast.ClassDef]:
        """Yield a class after its base classes in the package."""
        for base in reversed(cls.bases):
            home, node = self._find(module, ast.unparse(base))
            if isinstance(node, ast.ClassDef):
                yield from self._lineage(home, node)
        yield cls


def describe_function(path: str, function: Function) -> Elements:
    if any(ast.unparse(d).endswith(("property", ".setter")) for d in function.decorator_list):
        yield path, "attribute"
        return
    yield path, "async function" if isinstance(function, ast.AsyncFunctionDef) else "function"

    args = function.args
    labels = [f"#{i}" for i in range(len(args.posonlyargs))] + [arg.arg for arg in args.args]
    yield from ((f"{path}({label}) position", str(i)) for i, label in enumerate(labels))
    defaults = [*[None] * (len(labels) - len(args.defaults)), *args.defaults, *args.kw_defaults]
    labels += [arg.arg for arg in args.kwonlyargs]
    required = []
    for label, default in zip(labels, defaults, strict=True):
        if default:
            yield f"{path}({label}) default", ast.unparse(default)
        else:
            required.append(label)
    yield f"{path} required parameters", str(sorted(required))
    if args.vararg:
        yield f"{path}(*)", ""
    if args.kwarg:
        yield f"{path}(**)", ""


def required_members(cls: ast.ClassDef) -> set[str]:
    """Return what a program must supply: a protocol's methods, or fields without defaults."""
    traits = " ".join(map(ast.unparse, (*cls.bases, *cls.keywords, *cls.decorator_list)))
    if "Protocol" in traits:
        return set(filter(is_public, map(defined_name, cls.body)))
    if "dataclass" in traits or ("TypedDict" in traits and "total=False" not in traits):
        return {defined_name(n) for n in cls.body if isinstance(n, ast.AnnAssign) and not n.value}
    return set()


def instance_attributes(cls: ast.ClassDef) -> Iterator[str]:
    for node in ast.walk(cls):
        match node:
            case ast.Attribute(ast.Name("self"), name, ast.Store()) if is_public(name):
                yield name


def defined_name(node: ast.stmt) -> str:
    match node:
        case ast.ClassDef(name) | ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
            return name
        case ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)):
            return name
    return "_"


def is_public(name: str) -> bool:
    return not name.startswith("_") or name.endswith("__")


if __name__ == "__main__":
    json.dump(dict(Package(json.load(sys.stdin.buffer)).describe()), sys.stdout)
