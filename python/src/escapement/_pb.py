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
    "BXZhbHVlEh4KCmNoZWNrcG9pbnQYBSABKA1SCmNoZWNrcG9pbnQi/AUKC09wZW5SZXF1ZXN0EhIKBG5h"
    "bWUYASABKAlSBG5hbWUSFAoFdGFza3MYAiADKAlSBXRhc2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIY"
    "Cgdwcm9jZXNzGAQgASgGUgdwcm9jZXNzEhIKBGxhc3QYBSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiAB"
    "KANSCHBhdGllbmNlEhAKA2FwcBgHIAEoCVIDYXBwEh4KCmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRp"
    "b24SFgoGcXVldWVzGAkgAygJUgZxdWV1ZXMSFAoFbGV2ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgL"
    "IAMoCzImLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3QuTGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNv"
    "dXJjZXMYDCADKAsyKS5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNv"
    "dXJjZXMSFAoFcGFja3MYDSABKAhSBXBhY2tzEkQKCGRlZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52"
    "MS5PcGVuUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyAB"
    "KAxSDmRlZmF1bHRSZWNvcmRzEj8KDXByZXZpb3VzX2V4aXQYKCABKAsyGi5lc2NhcGVtZW50LnYxLlBy"
    "b2Nlc3NFeGl0UgxwcmV2aW91c0V4aXQaOQoLTGFiZWxzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoF"
    "dmFsdWUYAiABKAlSBXZhbHVlOgI4ARo8Cg5SZXNvdXJjZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIU"
    "CgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBGjsKDURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkS"
    "FAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASLxAQoLUHJvY2Vzc0V4aXQSGAoHY2x1c3RlchgBIAEoCVIH"
    "Y2x1c3RlchIYCgdzZXNzaW9uGAIgASgEUgdzZXNzaW9uEhQKBWNhdXNlGAMgASgNUgVjYXVzZRIUCgVs"
    "aXZlZBgEIAEoA1IFbGl2ZWQSGAoHc3VtbWFyeRgFIAEoCVIHc3VtbWFyeRIWCgZyZXBvcnQYBiABKAlS"
    "BnJlcG9ydBISCgR0YXNrGAcgASgJUgR0YXNrEhQKBXF1ZXVlGAggASgJUgVxdWV1ZRIQCgNydW4YCSAB"
    "KAxSA3J1bhIUCgVmZW5jZRgKIAEoBFIFZmVuY2UijAEKDE9wZW5SZXNwb25zZRIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEh8KC21heF9wYXlsb2FkGAIgASgNUgptYXhQYXlsb2FkEhgKB2NsdXN0ZXIYAyAB"
    "KAlSB2NsdXN0ZXISJwoPZGVmYXVsdHNfc3RvcmVkGB4gASgIUg5kZWZhdWx0c1N0b3JlZCLhAQoSU2V0"
    "RGVmYXVsdHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SSwoIZGVmYXVsdHMYAiADKAsy"
    "Ly5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxIn"
    "Cg9kZWZhdWx0X3JlY29yZHMYAyABKAxSDmRlZmF1bHRSZWNvcmRzGjsKDURlZmF1bHRzRW50cnkSEAoD"
    "a2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIVChNTZXREZWZhdWx0c1Jlc3Bv"
    "bnNlItwCCg5EZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKBWZpbGVzGAIg"
    "AygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsKCXNjaGVkdWxlcxgDIAMoCzId"
    "LmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJBCgZxdWV1ZXMYBCADKAsyKS5l"
    "c2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZxdWV1ZXMSFAoFcHJ1bmUYBSAB"
    "KAhSBXBydW5lEhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgHIAEoCVIHY2x1c3Rlcho5CgtR"
    "dWV1ZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIjYKDFNj"
    "aGVkdWxlRmlsZRISCgRuYW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiABKAxSBGRhdGEiQwoOU2NoZWR1"
    "bGVSZWNvcmQSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9uYW1lGAIgASgNUgZieU5hbWUi"
    "RwoPRGVjbGFyZVJlc3BvbnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJuaW5ncxIYCgdwZW5kaW5nGAIg"
    "ASgJUgdwZW5kaW5nItMBCgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEoCzIVLmVzY2FwZW1lbnQudjEu"
    "QXR0YWNoSABSBmF0dGFjaBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdEgAUgZj"
    "cmVkaXQSKQoEcGluZxgDIAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gAUgRwaW5nEi8KBnJldGlyZRgE"
    "IAEoCzIVLmVzY2FwZW1lbnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVmcmFtZSL4AgoKRnJvbUxlYWRl"
    "chI1CghhdHRhY2hlZBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNoZWRIAFIIYXR0YWNoZWQSMgoH"
    "cmVmdXNlZBgCIAEoCzIWLmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdyZWZ1c2VkEi8KBmFzc2lnbhgD"
    "IAEoCzIVLmVzY2FwZW1lbnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZjYW5jZWwYBCABKAsyFS5lc2Nh"
    "cGVtZW50LnYxLkNhbmNlbEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzITLmVzY2FwZW1lbnQudjEuUG9u"
    "Z0gAUgRwb25nEjIKB3JldGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYxLlJldGlyZWRIAFIHcmV0aXJl"
    "ZBI1CghmcmFnbWVudBgUIAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21lbnRIAFIIZnJhZ21lbnRCBwoF"
    "ZnJhbWUiMgoIRnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRsYXN0GAIgASgIUgRsYXN0ItAC"
    "CgZBdHRhY2gSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJtGAIgASgEUgR0ZXJtEi0KBmNy"
    "ZWRpdBgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQSKAoEaGVsZBgEIAMoCzIULmVz"
    "Y2FwZW1lbnQudjEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIHcmVjb3JkcxIYCgdjbHVzdGVy"
    "GAYgASgJUgdjbHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21lbnRzEi0KEmhlYXJ0YmVhdF90"
    "aW1lb3V0cxgoIAEoCFIRaGVhcnRiZWF0VGltZW91dHMSPgobYXNzaWduZWRfaGVhcnRiZWF0X3RpbWVv"
    "dXRzGCkgASgIUhlhc3NpZ25lZEhlYXJ0YmVhdFRpbWVvdXRzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1S"
    "A2FueRIaCghjcml0aWNhbBgCIAEoDVIIY3JpdGljYWwSFAoFc2xvdHMYAyABKA1SBXNsb3RzIpMCCgRQ"
    "aW5nEhIKBHNlbnQYASABKANSBHNlbnQSEgoEd2FsbBgCIAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMu"
    "ZXNjYXBlbWVudC52MS5TYWlkUgRzYWlkEhQKBXBhdXNlGAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSAB"
    "KA1SBmhlYWx0aBIhCgxoZWFsdGhfY2F1c2UYBiABKAlSC2hlYWx0aENhdXNlEh8KC21lbW9yeV91c2Vk"
    "GAcgASgEUgptZW1vcnlVc2VkEikKEG1lbW9yeV9hdmFpbGFibGUYCCABKARSD21lbW9yeUF2YWlsYWJs"
    "ZRIdCgpyb3VuZF90cmlwGAkgASgDUglyb3VuZFRyaXAiTAoEU2FpZBIUCgVmZW5jZRgBIAEoBFIFZmVu"
    "Y2USGgoIcHJvZ3Jlc3MYAiABKAFSCHByb2dyZXNzEhIKBG5vdGUYAyABKAlSBG5vdGUiCAoGUmV0aXJl"
    "IkoKCEF0dGFjaGVkEhIKBHRlcm0YASABKARSBHRlcm0SKgoFZW5kZWQYAiADKAsyFC5lc2NhcGVtZW50"
    "LnYxLkVuZGVkUgVlbmRlZCJ3CgdSZWZ1c2VkEiwKA3doeRgBIAEoDjIaLmVzY2FwZW1lbnQudjEuUmVm"
    "dXNlZC5XaHlSA3doeSI+CgNXaHkSCwoHVU5LTk9XThAAEg8KC05PVF9MRUFESU5HEAESDgoKTk9fU0VT"
    "U0lPThACEgkKBUVOREVEEAMiYQoGQXNzaWduEg4KAmF0GAEgASgDUgJhdBItCgRydW5zGAIgAygLMhku"
    "ZXNjYXBlbWVudC52MS5Bc3NpZ25tZW50UgRydW5zEhgKB3JlY29yZHMYAyABKAxSB3JlY29yZHMivgUK"
    "CkFzc2lnbm1lbnQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA2R1ZRgD"
    "IAEoA1IDZHVlEhIKBHRhc2sYBCABKAlSBHRhc2sSFAoFaW5wdXQYBSABKAxSBWlucHV0EhgKB2F0dGVt"
    "cHQYBiABKA1SB2F0dGVtcHQSGAoHdGltZW91dBgHIAEoA1IHdGltZW91dBIaCghzY2hlZHVsZRgIIAEo"
    "CVIIc2NoZWR1bGUSIQoMc2NoZWR1bGVkX2F0GAkgASgDUgtzY2hlZHVsZWRBdBIgCgt0cmFjZXBhcmVu"
    "dBgKIAEoCVILdHJhY2VwYXJlbnQSHgoKY2hlY2twb2ludBgLIAEoDFIKY2hlY2twb2ludBI3CgRtZXRh"
    "GAwgAygLMiMuZXNjYXBlbWVudC52MS5Bc3NpZ25tZW50Lk1ldGFFbnRyeVIEbWV0YRI3CgR1c2VzGA0g"
    "AygLMiMuZXNjYXBlbWVudC52MS5Bc3NpZ25tZW50LlVzZXNFbnRyeVIEdXNlcxInCg9pZGVtcG90ZW5j"
    "eV9rZXkYDiABKAxSDmlkZW1wb3RlbmN5S2V5EhwKCWV4Y2x1c2l2ZRgPIAEoCFIJZXhjbHVzaXZlEiAK"
    "DGF0X21vc3Rfb25jZRgQIAEoCFIKYXRNb3N0T25jZRIdCgppbnB1dF9mcm9tGBEgASgMUglpbnB1dEZy"
    "b20SKwoRaGVhcnRiZWF0X3RpbWVvdXQYEiABKANSEGhlYXJ0YmVhdFRpbWVvdXQaNwoJTWV0YUVudHJ5"
    "EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaNwoJVXNlc0VudHJ5EhAK"
    "A2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEiNAoGQ2FuY2VsEioKBWVuZGVk"
    "GAEgAygLMhQuZXNjYXBlbWVudC52MS5FbmRlZFIFZW5kZWQidAoEUG9uZxISCgRzZW50GAEgASgDUgRz"
    "ZW50EhsKCXNlbnRfd2FsbBgCIAEoA1IIc2VudFdhbGwSEAoDZ290GAMgASgDUgNnb3QSGQoIZ290X3dh"
    "bGwYBCABKANSB2dvdFdhbGwSDgoCYXQYBSABKANSAmF0IgkKB1JldGlyZWQiLwoFTGVhc2USEAoDcnVu"
    "GAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlIqUBCgVFbmRlZBIQCgNydW4YASABKAxSA3J1"
    "bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USKgoDd2h5GAMgASgOMhguZXNjYXBlbWVudC52MS5FbmRlZC5X"
    "aHlSA3doeSJICgNXaHkSCwoHVU5LTk9XThAAEggKBExPU1QQARIMCghDQU5DRUxFRBACEg0KCVRJTUVE"
    "X09VVBADEg0KCVBSRUVNUFRFRBAEIuQDCgZSZXBvcnQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UY"
    "AiABKARSBWZlbmNlEjcKB291dGNvbWUYAyABKA4yHS5lc2NhcGVtZW50LnYxLlJlcG9ydC5PdXRjb21l"
    "UgdvdXRjb21lEhgKB3N0YXJ0ZWQYBCABKANSB3N0YXJ0ZWQSGgoIZmluaXNoZWQYBSABKANSCGZpbmlz"
    "aGVkEhYKBnJlc3VsdBgGIAEoDFIGcmVzdWx0EhQKBWVycm9yGAcgASgJUgVlcnJvchIaCghwYW5pY2tl"
    "ZBgIIAEoCFIIcGFuaWNrZWQSFAoFZGVsYXkYCSABKANSBWRlbGF5Ei4KE2hlYXJ0YmVhdF90aW1lZF9v"
    "dXQYCiABKAhSEWhlYXJ0YmVhdFRpbWVkT3V0IrIBCgdPdXRjb21lEgsKB1VOS05PV04QABINCglTVUND"
    "RUVERUQQARIKCgZGQUlMRUQQAhINCglQRVJNQU5FTlQQAxIPCgtSRVRSWV9BRlRFUhAEEgsKB1NOT09a"
    "RUQQBRIMCghSRUxFQVNFRBAGEg8KC0lOVEVSUlVQVEVEEAcSDAoIQ0FOQ0VMRUQQCRIOCgpVTlJFQURB"
    "QkxFEAoSCQoFV0FJVFMQCxIKCgZNSVNGSVQQDSJ0Cg1SZXBvcnRSZXF1ZXN0EhgKB3Nlc3Npb24YASAB"
    "KARSB3Nlc3Npb24SLwoHcmVwb3J0cxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuUmVwb3J0UgdyZXBvcnRz"
    "EhgKB3JlY29yZHMYAyABKAxSB3JlY29yZHMiJAoOUmVwb3J0UmVzcG9uc2USEgoEbGF0ZRgBIAMoDVIE"
    "bGF0ZSJpChFDaGVja3BvaW50UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgC"
    "IAEoDFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgRkYXRhGAQgASgMUgRkYXRhIhQKEkNoZWNr"
    "cG9pbnRSZXNwb25zZSJZCgpTYXlSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SMQoIc3Bl"
    "ZWNoZXMYAiADKAsyFS5lc2NhcGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMijQEKBlNwZWVjaBIQCgNy"
    "dW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1w"
    "dBIWCgZvZmZzZXQYBCABKANSBm9mZnNldBIpCgVsaW5lcxgFIAMoCzITLmVzY2FwZW1lbnQudjEuTGlu"
    "ZVIFbGluZXMidAoETGluZRIWCgZudW1iZXIYASABKANSBm51bWJlchISCgR0aW1lGAIgASgDUgR0aW1l"
    "EhYKBnNvdXJjZRgDIAEoCVIGc291cmNlEhQKBWxldmVsGAQgASgRUgVsZXZlbBISCgR0ZXh0GAUgASgJ"
    "UgR0ZXh0Ig0KC1NheVJlc3BvbnNlInkKC1dhaXRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Np"
    "b24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhQKBXF1ZXVlGAQgASgJUgVx"
    "dWV1ZRISCgRiYWNrGAUgASgIUgRiYWNrIiQKDFdhaXRSZXNwb25zZRIUCgVhZ2FpbhgBIAEoCFIFYWdh"
    "aW4ixAIKDFN0ZXBzUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFID"
    "cnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgNhZGQYBCABKAxIAFIDYWRkEhIKA2dldBgFIAEoDEgA"
    "UgNnZXQSFgoFYXdhaXQYBiABKAxIAFIFYXdhaXQSGAoGY2FuY2VsGAcgASgMSABSBmNhbmNlbBIUCgRs"
    "aXZlGAggASgNSABSBGxpdmUSFgoFbGV2ZWwYFCABKAhIAFIFbGV2ZWwSLQoRYnJvYWRjYXN0X3Rhcmdl"
    "dHMYFSABKAhIAFIQYnJvYWRjYXN0VGFyZ2V0cxIeCglpbmhlcml0ZWQYFiABKAlIAFIJaW5oZXJpdGVk"
    "EhQKBHBhZ2UYFyABKAxIAFIEcGFnZUIFCgNhc2si9gEKDVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEg"
    "ASgMUgZyZWNvcmQSFgoGbWlzc2VkGAIgASgIUgZtaXNzZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRs"
    "YXN0GAQgASgNUgRsYXN0EhQKBWxldmVsGBQgASgNUgVsZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgV"
    "IAEoDFIQYnJvYWRjYXN0VGFyZ2V0cxIYCgdzZXR0bGVkGBYgAygMUgdzZXR0bGVkEhwKCXVuc2V0dGxl"
    "ZBgXIAMoDFIJdW5zZXR0bGVkEhIKBG5leHQYGCABKAxSBG5leHQiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nl"
    "c3Npb24YASABKARSB3Nlc3Npb24iDwoNQ2xvc2VSZXNwb25zZSKaAQoORW5xdWV1ZVJlcXVlc3QSFAoF"
    "Y2FsbHMYASABKAxSBWNhbGxzEiAKC3RyYWNlcGFyZW50GAIgASgJUgt0cmFjZXBhcmVudBIrCgRydW5z"
    "GAMgAygLMhcuZXNjYXBlbWVudC52MS5OYW1lZFJ1blIEcnVucxIjCg10cmFjZV9jb250ZXh0GB4gASgJ"
    "Ugx0cmFjZUNvbnRleHQinAEKCE5hbWVkUnVuEg4KAmlkGAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0"
    "YXNrEhQKBWlucHV0GAMgASgMUgVpbnB1dBIYCgdvcHRpb25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5"
    "GAUgASgDUgVkZWxheRIOCgJhdBgGIAEoA1ICYXQSFgoGdW5pcXVlGAcgASgJUgZ1bmlxdWUiXQoPRW5x"
    "dWV1ZVJlc3BvbnNlEjYKCGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blII"
    "ZXhpc3RpbmcSEgoEcnVucxgCIAMoDFIEcnVucyJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVu"
    "EhYKBndhaXRlchgCIAEoDFIGd2FpdGVyEiEKDHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2Ui"
    "HwoLUnVuUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEo"
    "CVIEdGFzaxIQCgNrZXkYAiABKAlSA2tleRIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVz"
    "cG9uc2USEAoDcnVuGAEgASgMUgNydW4iSAoMV2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQK"
    "BWZlbmNlGAIgASgEUgVmZW5jZRIQCgNzZXEYAyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5l"
    "eHQYASABKAsyGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiAB"
    "KAxSCXB1Ymxpc2hlchIaCghmaW5pc2hlZBgDIAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoG"
    "ZmlsdGVyGAEgASgMUgZmaWx0ZXIiNgoMTGlzdFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoE"
    "bW9yZRgCIAEoCFIEbW9yZSIQCg5DYW5jZWxSZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4Y"
    "ASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRl"
    "bmRlZBgUIAEoCzIdLmVzY2FwZW1lbnQudjEuRXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkImQKDkV4dGVu"
    "ZGVkU2lnbmFsEhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyAB"
    "KAxSBXN0YXJ0EhYKBnNlbmRlchgEIAEoDFIGc2VuZGVyIjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgU"
    "IAEoDFIDcnVuEhQKBWFnYWluGBUgASgIUgVhZ2FpbiIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASAB"
    "KAxSA3J1biJLChFBd2FpdFJlcGx5UmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJ"
    "UgRuYW1lEhAKA2tleRgDIAEoCVIDa2V5IioKEkF3YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEo"
    "DFIFcmVwbHkiZQoLTG9nc1JlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIH"
    "YXR0ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0EhYKBmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NS"
    "ZXNwb25zZRIxCghzcGVlY2hlcxgBIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0"
    "CgVGYXVsdBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFID"
    "cnVuEhIKBHdoYXQYBCABKAlSBHdoYXQSHwoLcmV0cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoL"
    "RXhpc3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIEY2FsbBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQY"
    "AyABKAhSBm1lcmdlZCItChFSZXNjaGVkdWxlUmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5k"
    "IhQKElJlc2NoZWR1bGVSZXNwb25zZTKtBAoHV29ya2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5P"
    "cGVuUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuT3BlblJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50"
    "LnYxLkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50LnYxLkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVz"
    "Y2FwZW1lbnQudjEuUmVwb3J0UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoK"
    "Q2hlY2twb2ludBIgLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYx"
    "LkNoZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkSGS5lc2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2Nh"
    "cGVtZW50LnYxLlNheVJlc3BvbnNlEj8KBFdhaXQSGi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0Ghsu"
    "ZXNjYXBlbWVudC52MS5XYWl0UmVzcG9uc2USQgoFU3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVx"
    "dWVzdBocLmVzY2FwZW1lbnQudjEuU3RlcHNSZXNwb25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEu"
    "Q2xvc2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5DbG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMS"
    "VAoLU2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1l"
    "bnQudjEuU2V0RGVmYXVsdHNSZXNwb25zZRJICgdEZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJl"
    "UmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUS"
    "HS5lc2NhcGVtZW50LnYxLkVucXVldWVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9u"
    "c2USPAoDR2V0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNw"
    "b25zZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVu"
    "UmVzcG9uc2USPwoETGlzdBIaLmVzY2FwZW1lbnQudjEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYx"
    "Lkxpc3RSZXNwb25zZRJCCgZDYW5jZWwSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVt"
    "ZW50LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNpZ25hbBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVz"
    "dBodLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVzcG9uc2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9n"
    "c1JlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxvZ3NSZXNwb25zZTABMl8KClJ1blVwZGF0ZXMSUQoKUmVz"
    "Y2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJl"
    "c2NoZWR1bGVSZXNwb25zZTKyAQoHU3RyZWFtcxJUCgtBcHBlbmRJdGVtcxIhLmVzY2FwZW1lbnQudjEu"
    "QXBwZW5kSXRlbXNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1Jlc3BvbnNlElEKClJl"
    "YWRTdHJlYW0SIC5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5S"
    "ZWFkU3RyZWFtUmVzcG9uc2UykAEKCVJ1bkxvb2t1cBI/CgRGaW5kEhouZXNjYXBlbWVudC52MS5GaW5k"
    "UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuRmluZFJlc3BvbnNlEkIKBVdhdGNoEhsuZXNjYXBlbWVudC52"
    "MS5XYXRjaFJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLldhdGNoUmVzcG9uc2UyqwEKD1dvcmtmbG93VXBk"
    "YXRlcxJFCgZVcGRhdGUSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYx"
    "LlVwZGF0ZVJlc3BvbnNlElEKCkF3YWl0UmVwbHkSIC5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXF1"
    "ZXN0GiEuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVzcG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVt"
    "ZW50LWdvL3NjaGVkdWxlci93b3JrZXIvcmVtb3RlL3JlbW90ZXBiYgZwcm90bzM="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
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
