# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Cg13b3JrZXJzLnByb3RvEg1lc2NhcGVtZW50LnYxIkgKEkFwcGVuZEl0ZW1zUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhgKB2NvbW1hbmQYAiABKAxSB2NvbW1hbmQiKwoTQXBwZW5kSXRlbXNS"
    "ZXNwb25zZRIUCgVjb2RlcxgBIAMoDVIFY29kZXMiUQoRUmVhZFN0cmVhbVJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIWCgZvZmZzZXQYAyABKANSBm9mZnNldCJbChJSZWFk"
    "U3RyZWFtUmVzcG9uc2USLwoFaXRlbXMYASADKAsyGS5lc2NhcGVtZW50LnYxLlN0cmVhbUl0ZW1SBWl0"
    "ZW1zEhQKBWVuZGVkGAIgASgIUgVlbmRlZCKCAQoKU3RyZWFtSXRlbRIQCgNydW4YASABKAxSA3J1bhIS"
    "CgRzdGVwGAIgASgJUgRzdGVwEhgKB2F0dGVtcHQYAyABKA1SB2F0dGVtcHQSFAoFdmFsdWUYBCABKAxS"
    "BXZhbHVlEh4KCmNoZWNrcG9pbnQYBSABKA1SCmNoZWNrcG9pbnQiowEKD1N5bmNTaXRlUmVxdWVzdBIY"
    "CgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISFgoGc3RhdHVz"
    "GAMgASgMUgZzdGF0dXMSIQoMY2xvY2tfb2Zmc2V0GAQgASgDUgtjbG9ja09mZnNldBIhCgxmaWxlX3Zl"
    "cnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uIqYBChBTeW5jU2l0ZVJlc3BvbnNlEhYKBnJlc2VuZBgBIAEo"
    "CFIGcmVzZW5kEhsKCWZpbGVfbmFtZRgCIAEoCVIIZmlsZU5hbWUSIQoMZmlsZV92ZXJzaW9uGAMgASgJ"
    "UgtmaWxlVmVyc2lvbhIbCglmaWxlX2RhdGEYBCABKAxSCGZpbGVEYXRhEh0KCmZpbGVfZXJyb3IYBSAB"
    "KAlSCWZpbGVFcnJvciKrAQoPT3BlblNpdGVSZXF1ZXN0EjIKBndvcmtlchgBIAEoCzIaLmVzY2FwZW1l"
    "bnQudjEuT3BlblJlcXVlc3RSBndvcmtlchIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEhQKBWVwb2No"
    "GAMgASgEUgVlcG9jaBIaCghhdHRhY2hlZBgEIAEoCFIIYXR0YWNoZWQSGAoHcmVmdXNlZBgFIAEoCFIH"
    "cmVmdXNlZCJgChBPcGVuU2l0ZVJlc3BvbnNlEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SGAoHY2x1"
    "c3RlchgCIAEoCVIHY2x1c3RlchIYCgdyZWZ1c2FsGAMgASgJUgdyZWZ1c2FsIvwFCgtPcGVuUmVxdWVz"
    "dBISCgRuYW1lGAEgASgJUgRuYW1lEhQKBXRhc2tzGAIgAygJUgV0YXNrcxIUCgVzbG90cxgDIAEoDVIF"
    "c2xvdHMSGAoHcHJvY2VzcxgEIAEoBlIHcHJvY2VzcxISCgRsYXN0GAUgASgEUgRsYXN0EhoKCHBhdGll"
    "bmNlGAYgASgDUghwYXRpZW5jZRIQCgNhcHAYByABKAlSA2FwcBIeCgpnZW5lcmF0aW9uGAggASgEUgpn"
    "ZW5lcmF0aW9uEhYKBnF1ZXVlcxgJIAMoCVIGcXVldWVzEhQKBWxldmVsGAogASgNUgVsZXZlbBI+CgZs"
    "YWJlbHMYCyADKAsyJi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkxhYmVsc0VudHJ5UgZsYWJlbHMS"
    "RwoJcmVzb3VyY2VzGAwgAygLMikuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5SZXNvdXJjZXNFbnRy"
    "eVIJcmVzb3VyY2VzEhQKBXBhY2tzGA0gASgIUgVwYWNrcxJECghkZWZhdWx0cxgeIAMoCzIoLmVzY2Fw"
    "ZW1lbnQudjEuT3BlblJlcXVlc3QuRGVmYXVsdHNFbnRyeVIIZGVmYXVsdHMSJwoPZGVmYXVsdF9yZWNv"
    "cmRzGB8gASgMUg5kZWZhdWx0UmVjb3JkcxI/Cg1wcmV2aW91c19leGl0GCggASgLMhouZXNjYXBlbWVu"
    "dC52MS5Qcm9jZXNzRXhpdFIMcHJldmlvdXNFeGl0GjkKC0xhYmVsc0VudHJ5EhAKA2tleRgBIAEoCVID"
    "a2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50cnkSEAoDa2V5GAEgASgJ"
    "UgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0VudHJ5EhAKA2tleRgBIAEo"
    "CVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEi8QEKC1Byb2Nlc3NFeGl0EhgKB2NsdXN0ZXIY"
    "ASABKAlSB2NsdXN0ZXISGAoHc2Vzc2lvbhgCIAEoBFIHc2Vzc2lvbhIUCgVjYXVzZRgDIAEoDVIFY2F1"
    "c2USFAoFbGl2ZWQYBCABKANSBWxpdmVkEhgKB3N1bW1hcnkYBSABKAlSB3N1bW1hcnkSFgoGcmVwb3J0"
    "GAYgASgJUgZyZXBvcnQSEgoEdGFzaxgHIAEoCVIEdGFzaxIUCgVxdWV1ZRgIIAEoCVIFcXVldWUSEAoD"
    "cnVuGAkgASgMUgNydW4SFAoFZmVuY2UYCiABKARSBWZlbmNlIowBCgxPcGVuUmVzcG9uc2USGAoHc2Vz"
    "c2lvbhgBIAEoBFIHc2Vzc2lvbhIfCgttYXhfcGF5bG9hZBgCIAEoDVIKbWF4UGF5bG9hZBIYCgdjbHVz"
    "dGVyGAMgASgJUgdjbHVzdGVyEicKD2RlZmF1bHRzX3N0b3JlZBgeIAEoCFIOZGVmYXVsdHNTdG9yZWQi"
    "4QEKElNldERlZmF1bHRzUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEksKCGRlZmF1bHRz"
    "GAIgAygLMi8uZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QuRGVmYXVsdHNFbnRyeVIIZGVm"
    "YXVsdHMSJwoPZGVmYXVsdF9yZWNvcmRzGAMgASgMUg5kZWZhdWx0UmVjb3Jkcxo7Cg1EZWZhdWx0c0Vu"
    "dHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEiFQoTU2V0RGVmYXVs"
    "dHNSZXNwb25zZSLcAgoORGVjbGFyZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIxCgVm"
    "aWxlcxgCIAMoCzIbLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVGaWxlUgVmaWxlcxI7CglzY2hlZHVsZXMY"
    "AyADKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVjb3JkUglzY2hlZHVsZXMSQQoGcXVldWVzGAQg"
    "AygLMikuZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdC5RdWV1ZXNFbnRyeVIGcXVldWVzEhQKBXBy"
    "dW5lGAUgASgIUgVwcnVuZRISCgR6b25lGAYgASgJUgR6b25lEhgKB2NsdXN0ZXIYByABKAlSB2NsdXN0"
    "ZXIaOQoLUXVldWVzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4"
    "ASI2CgxTY2hlZHVsZUZpbGUSEgoEbmFtZRgBIAEoCVIEbmFtZRISCgRkYXRhGAIgASgMUgRkYXRhIkMK"
    "DlNjaGVkdWxlUmVjb3JkEhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQSFwoHYnlfbmFtZRgCIAEoDVIG"
    "YnlOYW1lIkcKD0RlY2xhcmVSZXNwb25zZRIaCgh3YXJuaW5ncxgBIAMoCVIId2FybmluZ3MSGAoHcGVu"
    "ZGluZxgCIAEoCVIHcGVuZGluZyLTAQoKRnJvbVdvcmtlchIvCgZhdHRhY2gYASABKAsyFS5lc2NhcGVt"
    "ZW50LnYxLkF0dGFjaEgAUgZhdHRhY2gSLwoGY3JlZGl0GAIgASgLMhUuZXNjYXBlbWVudC52MS5DcmVk"
    "aXRIAFIGY3JlZGl0EikKBHBpbmcYAyABKAsyEy5lc2NhcGVtZW50LnYxLlBpbmdIAFIEcGluZxIvCgZy"
    "ZXRpcmUYBCABKAsyFS5lc2NhcGVtZW50LnYxLlJldGlyZUgAUgZyZXRpcmVCBwoFZnJhbWUi+AIKCkZy"
    "b21MZWFkZXISNQoIYXR0YWNoZWQYASABKAsyFy5lc2NhcGVtZW50LnYxLkF0dGFjaGVkSABSCGF0dGFj"
    "aGVkEjIKB3JlZnVzZWQYAiABKAsyFi5lc2NhcGVtZW50LnYxLlJlZnVzZWRIAFIHcmVmdXNlZBIvCgZh"
    "c3NpZ24YAyABKAsyFS5lc2NhcGVtZW50LnYxLkFzc2lnbkgAUgZhc3NpZ24SLwoGY2FuY2VsGAQgASgL"
    "MhUuZXNjYXBlbWVudC52MS5DYW5jZWxIAFIGY2FuY2VsEikKBHBvbmcYBSABKAsyEy5lc2NhcGVtZW50"
    "LnYxLlBvbmdIAFIEcG9uZxIyCgdyZXRpcmVkGAYgASgLMhYuZXNjYXBlbWVudC52MS5SZXRpcmVkSABS"
    "B3JldGlyZWQSNQoIZnJhZ21lbnQYFCABKAsyFy5lc2NhcGVtZW50LnYxLkZyYWdtZW50SABSCGZyYWdt"
    "ZW50QgcKBWZyYW1lIjIKCEZyYWdtZW50EhIKBGRhdGEYASABKAxSBGRhdGESEgoEbGFzdBgCIAEoCFIE"
    "bGFzdCLkAgoGQXR0YWNoEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEgoEdGVybRgCIAEoBFIEdGVy"
    "bRItCgZjcmVkaXQYAyABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdFIGY3JlZGl0EigKBGhlbGQYBCAD"
    "KAsyFC5lc2NhcGVtZW50LnYxLkxlYXNlUgRoZWxkEhgKB3JlY29yZHMYBSABKAhSB3JlY29yZHMSGAoH"
    "Y2x1c3RlchgGIAEoCVIHY2x1c3RlchIcCglmcmFnbWVudHMYFCABKAhSCWZyYWdtZW50cxItChJoZWFy"
    "dGJlYXRfdGltZW91dHMYKCABKAhSEWhlYXJ0YmVhdFRpbWVvdXRzEj4KG2Fzc2lnbmVkX2hlYXJ0YmVh"
    "dF90aW1lb3V0cxgpIAEoCFIZYXNzaWduZWRIZWFydGJlYXRUaW1lb3V0cxISCgRzaXRlGDIgASgIUgRz"
    "aXRlIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghjcml0aWNhbBgCIAEoDVIIY3JpdGljYWwS"
    "FAoFc2xvdHMYAyABKA1SBXNsb3RzIpMCCgRQaW5nEhIKBHNlbnQYASABKANSBHNlbnQSEgoEd2FsbBgC"
    "IAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVudC52MS5TYWlkUgRzYWlkEhQKBXBhdXNl"
    "GAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0aBIhCgxoZWFsdGhfY2F1c2UYBiABKAlS"
    "C2hlYWx0aENhdXNlEh8KC21lbW9yeV91c2VkGAcgASgEUgptZW1vcnlVc2VkEikKEG1lbW9yeV9hdmFp"
    "bGFibGUYCCABKARSD21lbW9yeUF2YWlsYWJsZRIdCgpyb3VuZF90cmlwGAkgASgDUglyb3VuZFRyaXAi"
    "TAoEU2FpZBIUCgVmZW5jZRgBIAEoBFIFZmVuY2USGgoIcHJvZ3Jlc3MYAiABKAFSCHByb2dyZXNzEhIK"
    "BG5vdGUYAyABKAlSBG5vdGUiCAoGUmV0aXJlIkoKCEF0dGFjaGVkEhIKBHRlcm0YASABKARSBHRlcm0S"
    "KgoFZW5kZWQYAiADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCJ3CgdSZWZ1c2VkEiwKA3do"
    "eRgBIAEoDjIaLmVzY2FwZW1lbnQudjEuUmVmdXNlZC5XaHlSA3doeSI+CgNXaHkSCwoHVU5LTk9XThAA"
    "Eg8KC05PVF9MRUFESU5HEAESDgoKTk9fU0VTU0lPThACEgkKBUVOREVEEAMiYQoGQXNzaWduEg4KAmF0"
    "GAEgASgDUgJhdBItCgRydW5zGAIgAygLMhkuZXNjYXBlbWVudC52MS5Bc3NpZ25tZW50UgRydW5zEhgK"
    "B3JlY29yZHMYAyABKAxSB3JlY29yZHMivgUKCkFzc2lnbm1lbnQSEAoDcnVuGAEgASgMUgNydW4SFAoF"
    "ZmVuY2UYAiABKARSBWZlbmNlEhAKA2R1ZRgDIAEoA1IDZHVlEhIKBHRhc2sYBCABKAlSBHRhc2sSFAoF"
    "aW5wdXQYBSABKAxSBWlucHV0EhgKB2F0dGVtcHQYBiABKA1SB2F0dGVtcHQSGAoHdGltZW91dBgHIAEo"
    "A1IHdGltZW91dBIaCghzY2hlZHVsZRgIIAEoCVIIc2NoZWR1bGUSIQoMc2NoZWR1bGVkX2F0GAkgASgD"
    "UgtzY2hlZHVsZWRBdBIgCgt0cmFjZXBhcmVudBgKIAEoCVILdHJhY2VwYXJlbnQSHgoKY2hlY2twb2lu"
    "dBgLIAEoDFIKY2hlY2twb2ludBI3CgRtZXRhGAwgAygLMiMuZXNjYXBlbWVudC52MS5Bc3NpZ25tZW50"
    "Lk1ldGFFbnRyeVIEbWV0YRI3CgR1c2VzGA0gAygLMiMuZXNjYXBlbWVudC52MS5Bc3NpZ25tZW50LlVz"
    "ZXNFbnRyeVIEdXNlcxInCg9pZGVtcG90ZW5jeV9rZXkYDiABKAxSDmlkZW1wb3RlbmN5S2V5EhwKCWV4"
    "Y2x1c2l2ZRgPIAEoCFIJZXhjbHVzaXZlEiAKDGF0X21vc3Rfb25jZRgQIAEoCFIKYXRNb3N0T25jZRId"
    "CgppbnB1dF9mcm9tGBEgASgMUglpbnB1dEZyb20SKwoRaGVhcnRiZWF0X3RpbWVvdXQYEiABKANSEGhl"
    "YXJ0YmVhdFRpbWVvdXQaNwoJTWV0YUVudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJ"
    "UgV2YWx1ZToCOAEaNwoJVXNlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2"
    "YWx1ZToCOAEiNAoGQ2FuY2VsEioKBWVuZGVkGAEgAygLMhQuZXNjYXBlbWVudC52MS5FbmRlZFIFZW5k"
    "ZWQikgEKBFBvbmcSEgoEc2VudBgBIAEoA1IEc2VudBIbCglzZW50X3dhbGwYAiABKANSCHNlbnRXYWxs"
    "EhAKA2dvdBgDIAEoA1IDZ290EhkKCGdvdF93YWxsGAQgASgDUgdnb3RXYWxsEg4KAmF0GAUgASgDUgJh"
    "dBIcCgljb250ZXN0ZWQYMiABKAhSCWNvbnRlc3RlZCIJCgdSZXRpcmVkIi8KBUxlYXNlEhAKA3J1bhgB"
    "IAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZSKlAQoFRW5kZWQSEAoDcnVuGAEgASgMUgNydW4S"
    "FAoFZmVuY2UYAiABKARSBWZlbmNlEioKA3doeRgDIAEoDjIYLmVzY2FwZW1lbnQudjEuRW5kZWQuV2h5"
    "UgN3aHkiSAoDV2h5EgsKB1VOS05PV04QABIICgRMT1NUEAESDAoIQ0FOQ0VMRUQQAhINCglUSU1FRF9P"
    "VVQQAxINCglQUkVFTVBURUQQBCLkAwoGUmVwb3J0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIg"
    "ASgEUgVmZW5jZRI3CgdvdXRjb21lGAMgASgOMh0uZXNjYXBlbWVudC52MS5SZXBvcnQuT3V0Y29tZVIH"
    "b3V0Y29tZRIYCgdzdGFydGVkGAQgASgDUgdzdGFydGVkEhoKCGZpbmlzaGVkGAUgASgDUghmaW5pc2hl"
    "ZBIWCgZyZXN1bHQYBiABKAxSBnJlc3VsdBIUCgVlcnJvchgHIAEoCVIFZXJyb3ISGgoIcGFuaWNrZWQY"
    "CCABKAhSCHBhbmlja2VkEhQKBWRlbGF5GAkgASgDUgVkZWxheRIuChNoZWFydGJlYXRfdGltZWRfb3V0"
    "GAogASgIUhFoZWFydGJlYXRUaW1lZE91dCKyAQoHT3V0Y29tZRILCgdVTktOT1dOEAASDQoJU1VDQ0VF"
    "REVEEAESCgoGRkFJTEVEEAISDQoJUEVSTUFORU5UEAMSDwoLUkVUUllfQUZURVIQBBILCgdTTk9PWkVE"
    "EAUSDAoIUkVMRUFTRUQQBhIPCgtJTlRFUlJVUFRFRBAHEgwKCENBTkNFTEVEEAkSDgoKVU5SRUFEQUJM"
    "RRAKEgkKBVdBSVRTEAsSCgoGTUlTRklUEA0idAoNUmVwb3J0UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgE"
    "UgdzZXNzaW9uEi8KB3JlcG9ydHMYAiADKAsyFS5lc2NhcGVtZW50LnYxLlJlcG9ydFIHcmVwb3J0cxIY"
    "CgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIiQKDlJlcG9ydFJlc3BvbnNlEhIKBGxhdGUYASADKA1SBGxh"
    "dGUiaQoRQ2hlY2twb2ludFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiAB"
    "KAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoEZGF0YRgEIAEoDFIEZGF0YSIUChJDaGVja3Bv"
    "aW50UmVzcG9uc2UiWQoKU2F5UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKCHNwZWVj"
    "aGVzGAIgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNwZWVjaGVzIo0BCgZTcGVlY2gSEAoDcnVu"
    "GAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhgKB2F0dGVtcHQYAyABKA1SB2F0dGVtcHQS"
    "FgoGb2Zmc2V0GAQgASgDUgZvZmZzZXQSKQoFbGluZXMYBSADKAsyEy5lc2NhcGVtZW50LnYxLkxpbmVS"
    "BWxpbmVzInQKBExpbmUSFgoGbnVtYmVyGAEgASgDUgZudW1iZXISEgoEdGltZRgCIAEoA1IEdGltZRIW"
    "CgZzb3VyY2UYAyABKAlSBnNvdXJjZRIUCgVsZXZlbBgEIAEoEVIFbGV2ZWwSEgoEdGV4dBgFIAEoCVIE"
    "dGV4dCINCgtTYXlSZXNwb25zZSJ5CgtXYWl0UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9u"
    "EhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRIUCgVxdWV1ZRgEIAEoCVIFcXVl"
    "dWUSEgoEYmFjaxgFIAEoCFIEYmFjayIkCgxXYWl0UmVzcG9uc2USFAoFYWdhaW4YASABKAhSBWFnYWlu"
    "IsQCCgxTdGVwc1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1"
    "bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoDYWRkGAQgASgMSABSA2FkZBISCgNnZXQYBSABKAxIAFID"
    "Z2V0EhYKBWF3YWl0GAYgASgMSABSBWF3YWl0EhgKBmNhbmNlbBgHIAEoDEgAUgZjYW5jZWwSFAoEbGl2"
    "ZRgIIAEoDUgAUgRsaXZlEhYKBWxldmVsGBQgASgISABSBWxldmVsEi0KEWJyb2FkY2FzdF90YXJnZXRz"
    "GBUgASgISABSEGJyb2FkY2FzdFRhcmdldHMSHgoJaW5oZXJpdGVkGBYgASgJSABSCWluaGVyaXRlZBIU"
    "CgRwYWdlGBcgASgMSABSBHBhZ2VCBQoDYXNrIvYBCg1TdGVwc1Jlc3BvbnNlEhYKBnJlY29yZBgBIAEo"
    "DFIGcmVjb3JkEhYKBm1pc3NlZBgCIAEoCFIGbWlzc2VkEhIKBGxpdmUYAyADKAxSBGxpdmUSEgoEbGFz"
    "dBgEIAEoDVIEbGFzdBIUCgVsZXZlbBgUIAEoDVIFbGV2ZWwSKwoRYnJvYWRjYXN0X3RhcmdldHMYFSAB"
    "KAxSEGJyb2FkY2FzdFRhcmdldHMSGAoHc2V0dGxlZBgWIAMoDFIHc2V0dGxlZBIcCgl1bnNldHRsZWQY"
    "FyADKAxSCXVuc2V0dGxlZBISCgRuZXh0GBggASgMUgRuZXh0IigKDENsb3NlUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uIg8KDUNsb3NlUmVzcG9uc2UimgEKDkVucXVldWVSZXF1ZXN0EhQKBWNh"
    "bGxzGAEgASgMUgVjYWxscxIgCgt0cmFjZXBhcmVudBgCIAEoCVILdHJhY2VwYXJlbnQSKwoEcnVucxgD"
    "IAMoCzIXLmVzY2FwZW1lbnQudjEuTmFtZWRSdW5SBHJ1bnMSIwoNdHJhY2VfY29udGV4dBgeIAEoCVIM"
    "dHJhY2VDb250ZXh0IpwBCghOYW1lZFJ1bhIOCgJpZBgBIAEoDFICaWQSEgoEdGFzaxgCIAEoCVIEdGFz"
    "axIUCgVpbnB1dBgDIAEoDFIFaW5wdXQSGAoHb3B0aW9ucxgEIAEoCVIHb3B0aW9ucxIUCgVkZWxheRgF"
    "IAEoA1IFZGVsYXkSDgoCYXQYBiABKANSAmF0EhYKBnVuaXF1ZRgHIAEoCVIGdW5pcXVlIl0KD0VucXVl"
    "dWVSZXNwb25zZRI2CghleGlzdGluZxgBIAMoCzIaLmVzY2FwZW1lbnQudjEuRXhpc3RpbmdSdW5SCGV4"
    "aXN0aW5nEhIKBHJ1bnMYAiADKAxSBHJ1bnMiWQoKUnVuUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIW"
    "CgZ3YWl0ZXIYAiABKAxSBndhaXRlchIhCgx3YWl0ZXJfZmVuY2UYAyABKARSC3dhaXRlckZlbmNlIh8K"
    "C1J1blJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKC0ZpbmRSZXF1ZXN0EhIKBHRhc2sYASABKAlS"
    "BHRhc2sSEAoDa2V5GAIgASgJUgNrZXkSFgoGdGVuYW50GAMgASgJUgZ0ZW5hbnQiIAoMRmluZFJlc3Bv"
    "bnNlEhAKA3J1bhgBIAEoDFIDcnVuIkgKDFdhdGNoUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIUCgVm"
    "ZW5jZRgCIAEoBFIFZmVuY2USEAoDc2VxGAMgASgEUgNzZXEiegoNV2F0Y2hSZXNwb25zZRIvCgRuZXh0"
    "GAEgASgLMhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVlc3RSBG5leHQSHAoJcHVibGlzaGVyGAIgASgM"
    "UglwdWJsaXNoZXISGgoIZmluaXNoZWQYAyABKAhSCGZpbmlzaGVkIiUKC0xpc3RSZXF1ZXN0EhYKBmZp"
    "bHRlchgBIAEoDFIGZmlsdGVyIjYKDExpc3RSZXNwb25zZRISCgRydW5zGAEgAygMUgRydW5zEhIKBG1v"
    "cmUYAiABKAhSBG1vcmUiEAoOQ2FuY2VsUmVzcG9uc2UihgEKDVNpZ25hbFJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIUCgV2YWx1ZRgDIAEoDFIFdmFsdWUSOQoIZXh0ZW5k"
    "ZWQYFCABKAsyHS5lc2NhcGVtZW50LnYxLkV4dGVuZGVkU2lnbmFsUghleHRlbmRlZCJkCg5FeHRlbmRl"
    "ZFNpZ25hbBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhQKBXN0YXJ0GAMgASgM"
    "UgVzdGFydBIWCgZzZW5kZXIYBCABKAxSBnNlbmRlciI4Cg5TaWduYWxSZXNwb25zZRIQCgNydW4YFCAB"
    "KAxSA3J1bhIUCgVhZ2FpbhgVIAEoCFIFYWdhaW4iIgoOVXBkYXRlUmVzcG9uc2USEAoDcnVuGAEgASgM"
    "UgNydW4iSwoRQXdhaXRSZXBseVJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIE"
    "bmFtZRIQCgNrZXkYAyABKAlSA2tleSIqChJBd2FpdFJlcGx5UmVzcG9uc2USFAoFcmVwbHkYASABKAxS"
    "BXJlcGx5ImUKC0xvZ3NSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhgKB2F0dGVtcHQYAiABKA1SB2F0"
    "dGVtcHQSEgoEbGFzdBgDIAEoDVIEbGFzdBIWCgZmb2xsb3cYBCABKAhSBmZvbGxvdyJBCgxMb2dzUmVz"
    "cG9uc2USMQoIc3BlZWNoZXMYASADKAsyFS5lc2NhcGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMidAoF"
    "RmF1bHQSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiABKAlSA2tleRIQCgNydW4YAyABKAxSA3J1"
    "bhISCgR3aGF0GAQgASgJUgR3aGF0Eh8KC3JldHJ5X2FmdGVyGAUgASgDUgpyZXRyeUFmdGVyIksKC0V4"
    "aXN0aW5nUnVuEhIKBGNhbGwYASABKA1SBGNhbGwSEAoDcnVuGAIgASgMUgNydW4SFgoGbWVyZ2VkGAMg"
    "ASgIUgZtZXJnZWQiLQoRUmVzY2hlZHVsZVJlcXVlc3QSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZCIU"
    "ChJSZXNjaGVkdWxlUmVzcG9uc2UyrQQKB1dvcmtlcnMSPwoET3BlbhIaLmVzY2FwZW1lbnQudjEuT3Bl"
    "blJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLk9wZW5SZXNwb25zZRJACgRXb3JrEhkuZXNjYXBlbWVudC52"
    "MS5Gcm9tV29ya2VyGhkuZXNjYXBlbWVudC52MS5Gcm9tTGVhZGVyKAEwARJFCgZSZXBvcnQSHC5lc2Nh"
    "cGVtZW50LnYxLlJlcG9ydFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlJlcG9ydFJlc3BvbnNlElEKCkNo"
    "ZWNrcG9pbnQSIC5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5D"
    "aGVja3BvaW50UmVzcG9uc2USPAoDU2F5EhkuZXNjYXBlbWVudC52MS5TYXlSZXF1ZXN0GhouZXNjYXBl"
    "bWVudC52MS5TYXlSZXNwb25zZRI/CgRXYWl0EhouZXNjYXBlbWVudC52MS5XYWl0UmVxdWVzdBobLmVz"
    "Y2FwZW1lbnQudjEuV2FpdFJlc3BvbnNlEkIKBVN0ZXBzEhsuZXNjYXBlbWVudC52MS5TdGVwc1JlcXVl"
    "c3QaHC5lc2NhcGVtZW50LnYxLlN0ZXBzUmVzcG9uc2USQgoFQ2xvc2USGy5lc2NhcGVtZW50LnYxLkNs"
    "b3NlUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXNwb25zZTKuAQoMRGVjbGFyYXRpb25zElQK"
    "C1NldERlZmF1bHRzEiEuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QaIi5lc2NhcGVtZW50"
    "LnYxLlNldERlZmF1bHRzUmVzcG9uc2USSAoHRGVjbGFyZRIdLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJl"
    "cXVlc3QaHi5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXNwb25zZTLdAwoEUnVucxJICgdFbnF1ZXVlEh0u"
    "ZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJlc3BvbnNl"
    "EjwKA0dldBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9u"
    "c2USPgoFQXdhaXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJl"
    "c3BvbnNlEj8KBExpc3QSGi5lc2NhcGVtZW50LnYxLkxpc3RSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5M"
    "aXN0UmVzcG9uc2USQgoGQ2FuY2VsEhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0Gh0uZXNjYXBlbWVu"
    "dC52MS5DYW5jZWxSZXNwb25zZRJFCgZTaWduYWwSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3Qa"
    "HS5lc2NhcGVtZW50LnYxLlNpZ25hbFJlc3BvbnNlEkEKBExvZ3MSGi5lc2NhcGVtZW50LnYxLkxvZ3NS"
    "ZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5Mb2dzUmVzcG9uc2UwATJfCgpSdW5VcGRhdGVzElEKClJlc2No"
    "ZWR1bGUSIC5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZXNj"
    "aGVkdWxlUmVzcG9uc2UysgEKB1N0cmVhbXMSVAoLQXBwZW5kSXRlbXMSIS5lc2NhcGVtZW50LnYxLkFw"
    "cGVuZEl0ZW1zUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNSZXNwb25zZRJRCgpSZWFk"
    "U3RyZWFtEiAuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVh"
    "ZFN0cmVhbVJlc3BvbnNlMpABCglSdW5Mb29rdXASPwoERmluZBIaLmVzY2FwZW1lbnQudjEuRmluZFJl"
    "cXVlc3QaGy5lc2NhcGVtZW50LnYxLkZpbmRSZXNwb25zZRJCCgVXYXRjaBIbLmVzY2FwZW1lbnQudjEu"
    "V2F0Y2hSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5XYXRjaFJlc3BvbnNlMqsBCg9Xb3JrZmxvd1VwZGF0"
    "ZXMSRQoGVXBkYXRlEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5V"
    "cGRhdGVSZXNwb25zZRJRCgpBd2FpdFJlcGx5EiAuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVxdWVz"
    "dBohLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlc3BvbnNlMqEBCgVTaXRlcxJLCghPcGVuU2l0ZRIe"
    "LmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlc3Bv"
    "bnNlEksKCFN5bmNTaXRlEh4uZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50"
    "LnYxLlN5bmNTaXRlUmVzcG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVtZW50LWdvL3NjaGVkdWxlci93"
    "b3JrZXIvcmVtb3RlL3JlbW90ZXBiYgZwcm90bzM="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SyncSiteResponse = _message("escapement.v1.SyncSiteResponse")
OpenSiteRequest = _message("escapement.v1.OpenSiteRequest")
OpenSiteResponse = _message("escapement.v1.OpenSiteResponse")
OpenRequest = _message("escapement.v1.OpenRequest")
ProcessExit = _message("escapement.v1.ProcessExit")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
