"""Convert a SmolLM2 model from safetensors to GGUF, the format that llama.cpp loads.

Usage: convert.py MODEL_DIRECTORY OUTPUT_FILE

llama.cpp's own converter supports every architecture, but it needs PyTorch and is
not part of the conda package. Matrices are quantized to 8 bits (Q8_0).
"""

import json
import sys
from pathlib import Path
from typing import Any

import gguf
import ml_dtypes  # noqa: F401 (registers bfloat16 with NumPy)
import numpy as np
from numpy.typing import NDArray
from safetensors.numpy import load_file


def add_parameters(writer: gguf.GGUFWriter, config: dict[str, Any]) -> None:
    """Write the dimensions of the network."""
    writer.add_block_count(config["num_hidden_layers"])
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_head_count(config["num_attention_heads"])
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
    writer.add_rope_freq_base(config["rope_theta"])
    writer.add_file_type(gguf.LlamaFileType.MOSTLY_Q8_0)


def add_tokenizer(writer: gguf.GGUFWriter, directory: Path) -> None:
    """Write the vocabulary, the merges, the special tokens and the chat template."""
    tokenizer = json.loads((directory / "tokenizer.json").read_bytes())
    ids: dict[str, int] = tokenizer["model"]["vocab"]
    control = {token["content"] for token in tokenizer["added_tokens"] if token["special"]}
    tokens = sorted(ids, key=ids.__getitem__)

    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("smollm")
    writer.add_token_list(tokens)
    writer.add_token_types(
        [gguf.TokenType.CONTROL if t in control else gguf.TokenType.NORMAL for t in tokens]
    )
    writer.add_add_bos_token(False)
    gguf.SpecialVocab(directory, load_merges=True).add_to_gguf(writer)


def interleave(weights: NDArray[np.float32], heads: int) -> NDArray[np.float32]:
    """Reorder the rows of each head: llama.cpp rotates adjacent pairs, not halves."""
    return weights.reshape(heads, 2, -1, weights.shape[1]).swapaxes(1, 2).reshape(weights.shape)


def add_tensors(writer: gguf.GGUFWriter, directory: Path, config: dict[str, Any]) -> None:
    """Write the weights under llama.cpp's names."""
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA, config["num_hidden_layers"])
    for source, stored in load_file(directory / "model.safetensors").items():
        name = names.get_name(source, try_suffixes=[".weight"])
        if name is None:
            sys.exit(f"unknown tensor {source}")

        weights = stored.astype(np.float32)
        if source.endswith("q_proj.weight"):
            weights = interleave(weights, config["num_attention_heads"])
        elif source.endswith("k_proj.weight"):
            weights = interleave(weights, config["num_key_value_heads"])

        kind = (
            gguf.GGMLQuantizationType.F32 if weights.ndim == 1 else gguf.GGMLQuantizationType.Q8_0
        )
        writer.add_tensor(name, gguf.quantize(weights, kind), raw_dtype=kind)


def main(directory: Path, output: Path) -> None:
    """Convert the model in directory."""
    config = json.loads((directory / "config.json").read_bytes())
    writer = gguf.GGUFWriter(output, "llama")
    add_parameters(writer, config)
    add_tokenizer(writer, directory)
    add_tensors(writer, directory, config)

    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


if __name__ == "__main__":
    try:
        _, source_directory, output_file = sys.argv
    except ValueError:
        sys.exit(__doc__)
    main(Path(source_directory), Path(output_file))
