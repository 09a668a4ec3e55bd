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
    "BXZhbHVlEh4KCmNoZWNrcG9pbnQYBSABKA1SCmNoZWNrcG9pbnQiuwUKC09wZW5SZXF1ZXN0EhIKBG5h"
    "bWUYASABKAlSBG5hbWUSFAoFdGFza3MYAiADKAlSBXRhc2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIY"
    "Cgdwcm9jZXNzGAQgASgGUgdwcm9jZXNzEhIKBGxhc3QYBSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiAB"
    "KANSCHBhdGllbmNlEhAKA2FwcBgHIAEoCVIDYXBwEh4KCmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRp"
    "b24SFgoGcXVldWVzGAkgAygJUgZxdWV1ZXMSFAoFbGV2ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgL"
    "IAMoCzImLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3QuTGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNv"
    "dXJjZXMYDCADKAsyKS5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNv"
    "dXJjZXMSFAoFcGFja3MYDSABKAhSBXBhY2tzEkQKCGRlZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52"
    "MS5PcGVuUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyAB"
    "KAxSDmRlZmF1bHRSZWNvcmRzGjkKC0xhYmVsc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVl"
    "GAIgASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFs"
    "dWUYAiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZh"
    "bHVlGAIgASgJUgV2YWx1ZToCOAEijAEKDE9wZW5SZXNwb25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNz"
    "aW9uEh8KC21heF9wYXlsb2FkGAIgASgNUgptYXhQYXlsb2FkEhgKB2NsdXN0ZXIYAyABKAlSB2NsdXN0"
    "ZXISJwoPZGVmYXVsdHNfc3RvcmVkGB4gASgIUg5kZWZhdWx0c1N0b3JlZCLhAQoSU2V0RGVmYXVsdHNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SSwoIZGVmYXVsdHMYAiADKAsyLy5lc2NhcGVt"
    "ZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0"
    "X3JlY29yZHMYAyABKAxSDmRlZmF1bHRSZWNvcmRzGjsKDURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJ"
    "UgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIVChNTZXREZWZhdWx0c1Jlc3BvbnNlItwCCg5E"
    "ZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNj"
    "YXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsKCXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1l"
    "bnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJBCgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50"
    "LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZxdWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5l"
    "EhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgHIAEoCVIHY2x1c3Rlcho5CgtRdWV1ZXNFbnRy"
    "eRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIjYKDFNjaGVkdWxlRmls"
    "ZRISCgRuYW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiABKAxSBGRhdGEiQwoOU2NoZWR1bGVSZWNvcmQS"
    "GAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9uYW1lGAIgASgNUgZieU5hbWUiRwoPRGVjbGFy"
    "ZVJlc3BvbnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJuaW5ncxIYCgdwZW5kaW5nGAIgASgJUgdwZW5k"
    "aW5nItMBCgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEoCzIVLmVzY2FwZW1lbnQudjEuQXR0YWNoSABS"
    "BmF0dGFjaBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdEgAUgZjcmVkaXQSKQoE"
    "cGluZxgDIAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gAUgRwaW5nEi8KBnJldGlyZRgEIAEoCzIVLmVz"
    "Y2FwZW1lbnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVmcmFtZSL4AgoKRnJvbUxlYWRlchI1CghhdHRh"
    "Y2hlZBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNoZWRIAFIIYXR0YWNoZWQSMgoHcmVmdXNlZBgC"
    "IAEoCzIWLmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdyZWZ1c2VkEi8KBmFzc2lnbhgDIAEoCzIVLmVz"
    "Y2FwZW1lbnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZjYW5jZWwYBCABKAsyFS5lc2NhcGVtZW50LnYx"
    "LkNhbmNlbEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzITLmVzY2FwZW1lbnQudjEuUG9uZ0gAUgRwb25n"
    "EjIKB3JldGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYxLlJldGlyZWRIAFIHcmV0aXJlZBI1CghmcmFn"
    "bWVudBgUIAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21lbnRIAFIIZnJhZ21lbnRCBwoFZnJhbWUiMgoI"
    "RnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRsYXN0GAIgASgIUgRsYXN0ItACCgZBdHRhY2gS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJtGAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEo"
    "CzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQSKAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQu"
    "djEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIHcmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdj"
    "bHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21lbnRzEi0KEmhlYXJ0YmVhdF90aW1lb3V0cxgo"
    "IAEoCFIRaGVhcnRiZWF0VGltZW91dHMSPgobYXNzaWduZWRfaGVhcnRiZWF0X3RpbWVvdXRzGCkgASgI"
    "Uhlhc3NpZ25lZEhlYXJ0YmVhdFRpbWVvdXRzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghj"
    "cml0aWNhbBgCIAEoDVIIY3JpdGljYWwSFAoFc2xvdHMYAyABKA1SBXNsb3RzIpMCCgRQaW5nEhIKBHNl"
    "bnQYASABKANSBHNlbnQSEgoEd2FsbBgCIAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVu"
    "dC52MS5TYWlkUgRzYWlkEhQKBXBhdXNlGAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0"
    "aBIhCgxoZWFsdGhfY2F1c2UYBiABKAlSC2hlYWx0aENhdXNlEh8KC21lbW9yeV91c2VkGAcgASgEUgpt"
    "ZW1vcnlVc2VkEikKEG1lbW9yeV9hdmFpbGFibGUYCCABKARSD21lbW9yeUF2YWlsYWJsZRIdCgpyb3Vu"
    "ZF90cmlwGAkgASgDUglyb3VuZFRyaXAiTAoEU2FpZBIUCgVmZW5jZRgBIAEoBFIFZmVuY2USGgoIcHJv"
    "Z3Jlc3MYAiABKAFSCHByb2dyZXNzEhIKBG5vdGUYAyABKAlSBG5vdGUiCAoGUmV0aXJlIkoKCEF0dGFj"
    "aGVkEhIKBHRlcm0YASABKARSBHRlcm0SKgoFZW5kZWQYAiADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVk"
    "UgVlbmRlZCJ3CgdSZWZ1c2VkEiwKA3doeRgBIAEoDjIaLmVzY2FwZW1lbnQudjEuUmVmdXNlZC5XaHlS"
    "A3doeSI+CgNXaHkSCwoHVU5LTk9XThAAEg8KC05PVF9MRUFESU5HEAESDgoKTk9fU0VTU0lPThACEgkK"
    "BUVOREVEEAMiYQoGQXNzaWduEg4KAmF0GAEgASgDUgJhdBItCgRydW5zGAIgAygLMhkuZXNjYXBlbWVu"
    "dC52MS5Bc3NpZ25tZW50UgRydW5zEhgKB3JlY29yZHMYAyABKAxSB3JlY29yZHMivgUKCkFzc2lnbm1l"
    "bnQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA2R1ZRgDIAEoA1IDZHVl"
    "EhIKBHRhc2sYBCABKAlSBHRhc2sSFAoFaW5wdXQYBSABKAxSBWlucHV0EhgKB2F0dGVtcHQYBiABKA1S"
    "B2F0dGVtcHQSGAoHdGltZW91dBgHIAEoA1IHdGltZW91dBIaCghzY2hlZHVsZRgIIAEoCVIIc2NoZWR1"
    "bGUSIQoMc2NoZWR1bGVkX2F0GAkgASgDUgtzY2hlZHVsZWRBdBIgCgt0cmFjZXBhcmVudBgKIAEoCVIL"
    "dHJhY2VwYXJlbnQSHgoKY2hlY2twb2ludBgLIAEoDFIKY2hlY2twb2ludBI3CgRtZXRhGAwgAygLMiMu"
    "ZXNjYXBlbWVudC52MS5Bc3NpZ25tZW50Lk1ldGFFbnRyeVIEbWV0YRI3CgR1c2VzGA0gAygLMiMuZXNj"
    "YXBlbWVudC52MS5Bc3NpZ25tZW50LlVzZXNFbnRyeVIEdXNlcxInCg9pZGVtcG90ZW5jeV9rZXkYDiAB"
    "KAxSDmlkZW1wb3RlbmN5S2V5EhwKCWV4Y2x1c2l2ZRgPIAEoCFIJZXhjbHVzaXZlEiAKDGF0X21vc3Rf"
    "b25jZRgQIAEoCFIKYXRNb3N0T25jZRIdCgppbnB1dF9mcm9tGBEgASgMUglpbnB1dEZyb20SKwoRaGVh"
    "cnRiZWF0X3RpbWVvdXQYEiABKANSEGhlYXJ0YmVhdFRpbWVvdXQaNwoJTWV0YUVudHJ5EhAKA2tleRgB"
    "IAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaNwoJVXNlc0VudHJ5EhAKA2tleRgBIAEo"
    "CVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEiNAoGQ2FuY2VsEioKBWVuZGVkGAEgAygLMhQu"
    "ZXNjYXBlbWVudC52MS5FbmRlZFIFZW5kZWQidAoEUG9uZxISCgRzZW50GAEgASgDUgRzZW50EhsKCXNl"
    "bnRfd2FsbBgCIAEoA1IIc2VudFdhbGwSEAoDZ290GAMgASgDUgNnb3QSGQoIZ290X3dhbGwYBCABKANS"
    "B2dvdFdhbGwSDgoCYXQYBSABKANSAmF0IgkKB1JldGlyZWQiLwoFTGVhc2USEAoDcnVuGAEgASgMUgNy"
    "dW4SFAoFZmVuY2UYAiABKARSBWZlbmNlIqUBCgVFbmRlZBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5j"
    "ZRgCIAEoBFIFZmVuY2USKgoDd2h5GAMgASgOMhguZXNjYXBlbWVudC52MS5FbmRlZC5XaHlSA3doeSJI"
    "CgNXaHkSCwoHVU5LTk9XThAAEggKBExPU1QQARIMCghDQU5DRUxFRBACEg0KCVRJTUVEX09VVBADEg0K"
    "CVBSRUVNUFRFRBAEIuQDCgZSZXBvcnQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZl"
    "bmNlEjcKB291dGNvbWUYAyABKA4yHS5lc2NhcGVtZW50LnYxLlJlcG9ydC5PdXRjb21lUgdvdXRjb21l"
    "EhgKB3N0YXJ0ZWQYBCABKANSB3N0YXJ0ZWQSGgoIZmluaXNoZWQYBSABKANSCGZpbmlzaGVkEhYKBnJl"
    "c3VsdBgGIAEoDFIGcmVzdWx0EhQKBWVycm9yGAcgASgJUgVlcnJvchIaCghwYW5pY2tlZBgIIAEoCFII"
    "cGFuaWNrZWQSFAoFZGVsYXkYCSABKANSBWRlbGF5Ei4KE2hlYXJ0YmVhdF90aW1lZF9vdXQYCiABKAhS"
    "EWhlYXJ0YmVhdFRpbWVkT3V0IrIBCgdPdXRjb21lEgsKB1VOS05PV04QABINCglTVUNDRUVERUQQARIK"
    "CgZGQUlMRUQQAhINCglQRVJNQU5FTlQQAxIPCgtSRVRSWV9BRlRFUhAEEgsKB1NOT09aRUQQBRIMCghS"
    "RUxFQVNFRBAGEg8KC0lOVEVSUlVQVEVEEAcSDAoIQ0FOQ0VMRUQQCRIOCgpVTlJFQURBQkxFEAoSCQoF"
    "V0FJVFMQCxIKCgZNSVNGSVQQDSJ0Cg1SZXBvcnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Np"
    "b24SLwoHcmVwb3J0cxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuUmVwb3J0UgdyZXBvcnRzEhgKB3JlY29y"
    "ZHMYAyABKAxSB3JlY29yZHMiJAoOUmVwb3J0UmVzcG9uc2USEgoEbGF0ZRgBIAMoDVIEbGF0ZSJpChFD"
    "aGVja3BvaW50UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVu"
    "EhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgRkYXRhGAQgASgMUgRkYXRhIhQKEkNoZWNrcG9pbnRSZXNw"
    "b25zZSJZCgpTYXlSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SMQoIc3BlZWNoZXMYAiAD"
    "KAsyFS5lc2NhcGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMijQEKBlNwZWVjaBIQCgNydW4YASABKAxS"
    "A3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIWCgZvZmZz"
    "ZXQYBCABKANSBm9mZnNldBIpCgVsaW5lcxgFIAMoCzITLmVzY2FwZW1lbnQudjEuTGluZVIFbGluZXMi"
    "dAoETGluZRIWCgZudW1iZXIYASABKANSBm51bWJlchISCgR0aW1lGAIgASgDUgR0aW1lEhYKBnNvdXJj"
    "ZRgDIAEoCVIGc291cmNlEhQKBWxldmVsGAQgASgRUgVsZXZlbBISCgR0ZXh0GAUgASgJUgR0ZXh0Ig0K"
    "C1NheVJlc3BvbnNlInkKC1dhaXRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVu"
    "GAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhQKBXF1ZXVlGAQgASgJUgVxdWV1ZRISCgRi"
    "YWNrGAUgASgIUgRiYWNrIiQKDFdhaXRSZXNwb25zZRIUCgVhZ2FpbhgBIAEoCFIFYWdhaW4ixAIKDFN0"
    "ZXBzUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZl"
    "bmNlGAMgASgEUgVmZW5jZRISCgNhZGQYBCABKAxIAFIDYWRkEhIKA2dldBgFIAEoDEgAUgNnZXQSFgoF"
    "YXdhaXQYBiABKAxIAFIFYXdhaXQSGAoGY2FuY2VsGAcgASgMSABSBmNhbmNlbBIUCgRsaXZlGAggASgN"
    "SABSBGxpdmUSFgoFbGV2ZWwYFCABKAhIAFIFbGV2ZWwSLQoRYnJvYWRjYXN0X3RhcmdldHMYFSABKAhI"
    "AFIQYnJvYWRjYXN0VGFyZ2V0cxIeCglpbmhlcml0ZWQYFiABKAlIAFIJaW5oZXJpdGVkEhQKBHBhZ2UY"
    "FyABKAxIAFIEcGFnZUIFCgNhc2si9gEKDVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEgASgMUgZyZWNv"
    "cmQSFgoGbWlzc2VkGAIgASgIUgZtaXNzZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRsYXN0GAQgASgN"
    "UgRsYXN0EhQKBWxldmVsGBQgASgNUgVsZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoDFIQYnJv"
    "YWRjYXN0VGFyZ2V0cxIYCgdzZXR0bGVkGBYgAygMUgdzZXR0bGVkEhwKCXVuc2V0dGxlZBgXIAMoDFIJ"
    "dW5zZXR0bGVkEhIKBG5leHQYGCABKAxSBG5leHQiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nlc3Npb24YASAB"
    "KARSB3Nlc3Npb24iDwoNQ2xvc2VSZXNwb25zZSKaAQoORW5xdWV1ZVJlcXVlc3QSFAoFY2FsbHMYASAB"
    "KAxSBWNhbGxzEiAKC3RyYWNlcGFyZW50GAIgASgJUgt0cmFjZXBhcmVudBIrCgRydW5zGAMgAygLMhcu"
    "ZXNjYXBlbWVudC52MS5OYW1lZFJ1blIEcnVucxIjCg10cmFjZV9jb250ZXh0GB4gASgJUgx0cmFjZUNv"
    "bnRleHQinAEKCE5hbWVkUnVuEg4KAmlkGAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0YXNrEhQKBWlu"
    "cHV0GAMgASgMUgVpbnB1dBIYCgdvcHRpb25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5GAUgASgDUgVk"
    "ZWxheRIOCgJhdBgGIAEoA1ICYXQSFgoGdW5pcXVlGAcgASgJUgZ1bmlxdWUiXQoPRW5xdWV1ZVJlc3Bv"
    "bnNlEjYKCGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhpc3RpbmcS"
    "EgoEcnVucxgCIAMoDFIEcnVucyJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYKBndhaXRl"
    "chgCIAEoDFIGd2FpdGVyEiEKDHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoLUnVuUmVz"
    "cG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIEdGFzaxIQ"
    "CgNrZXkYAiABKAlSA2tleRIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9uc2USEAoD"
    "cnVuGAEgASgMUgNydW4iSAoMV2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIg"
    "ASgEUgVmZW5jZRIQCgNzZXEYAyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQYASABKAsy"
    "Gy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxSCXB1Ymxp"
    "c2hlchIaCghmaW5pc2hlZBgDIAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmlsdGVyGAEg"
    "ASgMUgZmaWx0ZXIiNgoMTGlzdFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9yZRgCIAEo"
    "CFIEbW9yZSIQCg5DYW5jZWxSZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASABKAxSA3J1"
    "bhISCgRuYW1lGAIgASgJUgRuYW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRlZBgUIAEo"
    "CzIdLmVzY2FwZW1lbnQudjEuRXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkImQKDkV4dGVuZGVkU2lnbmFs"
    "EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyABKAxSBXN0YXJ0"
    "EhYKBnNlbmRlchgEIAEoDFIGc2VuZGVyIjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgUIAEoDFIDcnVu"
    "EhQKBWFnYWluGBUgASgIUgVhZ2FpbiIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJL"
    "ChFBd2FpdFJlcGx5UmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhAK"
    "A2tleRgDIAEoCVIDa2V5IioKEkF3YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHki"
    "ZQoLTG9nc1JlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIHYXR0ZW1wdBIS"
    "CgRsYXN0GAMgASgNUgRsYXN0EhYKBmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NSZXNwb25zZRIx"
    "CghzcGVlY2hlcxgBIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0CgVGYXVsdBIS"
    "CgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFIDcnVuEhIKBHdo"
    "YXQYBCABKAlSBHdoYXQSHwoLcmV0cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoLRXhpc3RpbmdS"
    "dW4SEgoEY2FsbBgBIAEoDVIEY2FsbBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQYAyABKAhSBm1l"
    "cmdlZCItChFSZXNjaGVkdWxlUmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kIhQKElJlc2No"
    "ZWR1bGVSZXNwb25zZTKtBAoHV29ya2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVz"
    "dBobLmVzY2FwZW1lbnQudjEuT3BlblJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50LnYxLkZyb21X"
    "b3JrZXIaGS5lc2NhcGVtZW50LnYxLkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVzY2FwZW1lbnQu"
    "djEuUmVwb3J0UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoKQ2hlY2twb2lu"
    "dBIgLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkNoZWNrcG9p"
    "bnRSZXNwb25zZRI8CgNTYXkSGS5lc2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVtZW50LnYx"
    "LlNheVJlc3BvbnNlEj8KBFdhaXQSGi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNjYXBlbWVu"
    "dC52MS5XYWl0UmVzcG9uc2USQgoFU3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVzdBocLmVz"
    "Y2FwZW1lbnQudjEuU3RlcHNSZXNwb25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXF1"
    "ZXN0GhwuZXNjYXBlbWVudC52MS5DbG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoLU2V0RGVm"
    "YXVsdHMSIS5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuU2V0"
    "RGVmYXVsdHNSZXNwb25zZRJICgdEZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdBoe"
    "LmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUSHS5lc2NhcGVt"
    "ZW50LnYxLkVucXVldWVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9uc2USPAoDR2V0"
    "EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI+CgVB"
    "d2FpdBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2US"
    "PwoETGlzdBIaLmVzY2FwZW1lbnQudjEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxpc3RSZXNw"
    "b25zZRJCCgZDYW5jZWwSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLkNh"
    "bmNlbFJlc3BvbnNlEkUKBlNpZ25hbBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2Fw"
    "ZW1lbnQudjEuU2lnbmFsUmVzcG9uc2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9nc1JlcXVlc3Qa"
    "Gy5lc2NhcGVtZW50LnYxLkxvZ3NSZXNwb25zZTABMl8KClJ1blVwZGF0ZXMSUQoKUmVzY2hlZHVsZRIg"
    "LmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVS"
    "ZXNwb25zZTKyAQoHU3RyZWFtcxJUCgtBcHBlbmRJdGVtcxIhLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRl"
    "bXNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1Jlc3BvbnNlElEKClJlYWRTdHJlYW0S"
    "IC5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFt"
    "UmVzcG9uc2UykAEKCVJ1bkxvb2t1cBI/CgRGaW5kEhouZXNjYXBlbWVudC52MS5GaW5kUmVxdWVzdBob"
    "LmVzY2FwZW1lbnQudjEuRmluZFJlc3BvbnNlEkIKBVdhdGNoEhsuZXNjYXBlbWVudC52MS5XYXRjaFJl"
    "cXVlc3QaHC5lc2NhcGVtZW50LnYxLldhdGNoUmVzcG9uc2UyqwEKD1dvcmtmbG93VXBkYXRlcxJFCgZV"
    "cGRhdGUSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlVwZGF0ZVJl"
    "c3BvbnNlElEKCkF3YWl0UmVwbHkSIC5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXF1ZXN0GiEuZXNj"
    "YXBlbWVudC52MS5Bd2FpdFJlcGx5UmVzcG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVtZW50LWdvL3Nj"
    "aGVkdWxlci93b3JrZXIvcmVtb3RlL3JlbW90ZXBiYgZwcm90bzM="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
OpenRequest = _message("escapement.v1.OpenRequest")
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
