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
    "cnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uIssBChBTeW5jU2l0ZVJlc3BvbnNlEhYKBnJlc2VuZBgBIAEo"
    "CFIGcmVzZW5kEhsKCWZpbGVfbmFtZRgCIAEoCVIIZmlsZU5hbWUSIQoMZmlsZV92ZXJzaW9uGAMgASgJ"
    "UgtmaWxlVmVyc2lvbhIbCglmaWxlX2RhdGEYBCABKAxSCGZpbGVEYXRhEh0KCmZpbGVfZXJyb3IYBSAB"
    "KAlSCWZpbGVFcnJvchIjCg1wb2xsX2ludGVydmFsGAYgASgDUgxwb2xsSW50ZXJ2YWwiqwEKD09wZW5T"
    "aXRlUmVxdWVzdBIyCgZ3b3JrZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0UgZ3b3Jr"
    "ZXISGAoHY2x1c3RlchgCIAEoCVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIFZXBvY2gSGgoIYXR0YWNo"
    "ZWQYBCABKAhSCGF0dGFjaGVkEhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQiYAoQT3BlblNpdGVSZXNw"
    "b25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISGAoH"
    "cmVmdXNhbBgDIAEoCVIHcmVmdXNhbCL8BQoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIU"
    "CgV0YXNrcxgCIAMoCVIFdGFza3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZS"
    "B3Byb2Nlc3MSEgoEbGFzdBgFIAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoD"
    "YXBwGAcgASgJUgNhcHASHgoKZ2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSAD"
    "KAlSBnF1ZXVlcxIUCgVsZXZlbBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVu"
    "dC52MS5PcGVuUmVxdWVzdC5MYWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVz"
    "Y2FwZW1lbnQudjEuT3BlblJlcXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgN"
    "IAEoCFIFcGFja3MSRAoIZGVmYXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRl"
    "ZmF1bHRzRW50cnlSCGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29y"
    "ZHMSPwoNcHJldmlvdXNfZXhpdBgoIAEoCzIaLmVzY2FwZW1lbnQudjEuUHJvY2Vzc0V4aXRSDHByZXZp"
    "b3VzRXhpdBo5CgtMYWJlbHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFs"
    "dWU6AjgBGjwKDlJlc291cmNlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2"
    "YWx1ZToCOAEaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIF"
    "dmFsdWU6AjgBIvEBCgtQcm9jZXNzRXhpdBIYCgdjbHVzdGVyGAEgASgJUgdjbHVzdGVyEhgKB3Nlc3Np"
    "b24YAiABKARSB3Nlc3Npb24SFAoFY2F1c2UYAyABKA1SBWNhdXNlEhQKBWxpdmVkGAQgASgDUgVsaXZl"
    "ZBIYCgdzdW1tYXJ5GAUgASgJUgdzdW1tYXJ5EhYKBnJlcG9ydBgGIAEoCVIGcmVwb3J0EhIKBHRhc2sY"
    "ByABKAlSBHRhc2sSFAoFcXVldWUYCCABKAlSBXF1ZXVlEhAKA3J1bhgJIAEoDFIDcnVuEhQKBWZlbmNl"
    "GAogASgEUgVmZW5jZSKMAQoMT3BlblJlc3BvbnNlEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SHwoL"
    "bWF4X3BheWxvYWQYAiABKA1SCm1heFBheWxvYWQSGAoHY2x1c3RlchgDIAEoCVIHY2x1c3RlchInCg9k"
    "ZWZhdWx0c19zdG9yZWQYHiABKAhSDmRlZmF1bHRzU3RvcmVkIuEBChJTZXREZWZhdWx0c1JlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhJLCghkZWZhdWx0cxgCIAMoCzIvLmVzY2FwZW1lbnQudjEu"
    "U2V0RGVmYXVsdHNSZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3Jk"
    "cxgDIAEoDFIOZGVmYXVsdFJlY29yZHMaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIU"
    "CgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIhUKE1NldERlZmF1bHRzUmVzcG9uc2Ui3AIKDkRlY2xhcmVS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SMQoFZmlsZXMYAiADKAsyGy5lc2NhcGVtZW50"
    "LnYxLlNjaGVkdWxlRmlsZVIFZmlsZXMSOwoJc2NoZWR1bGVzGAMgAygLMh0uZXNjYXBlbWVudC52MS5T"
    "Y2hlZHVsZVJlY29yZFIJc2NoZWR1bGVzEkEKBnF1ZXVlcxgEIAMoCzIpLmVzY2FwZW1lbnQudjEuRGVj"
    "bGFyZVJlcXVlc3QuUXVldWVzRW50cnlSBnF1ZXVlcxIUCgVwcnVuZRgFIAEoCFIFcHJ1bmUSEgoEem9u"
    "ZRgGIAEoCVIEem9uZRIYCgdjbHVzdGVyGAcgASgJUgdjbHVzdGVyGjkKC1F1ZXVlc0VudHJ5EhAKA2tl"
    "eRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEiNgoMU2NoZWR1bGVGaWxlEhIKBG5h"
    "bWUYASABKAlSBG5hbWUSEgoEZGF0YRgCIAEoDFIEZGF0YSJDCg5TY2hlZHVsZVJlY29yZBIYCgdjb21t"
    "YW5kGAEgASgMUgdjb21tYW5kEhcKB2J5X25hbWUYAiABKA1SBmJ5TmFtZSJHCg9EZWNsYXJlUmVzcG9u"
    "c2USGgoId2FybmluZ3MYASADKAlSCHdhcm5pbmdzEhgKB3BlbmRpbmcYAiABKAlSB3BlbmRpbmci0wEK"
    "CkZyb21Xb3JrZXISLwoGYXR0YWNoGAEgASgLMhUuZXNjYXBlbWVudC52MS5BdHRhY2hIAFIGYXR0YWNo"
    "Ei8KBmNyZWRpdBgCIAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0SABSBmNyZWRpdBIpCgRwaW5nGAMg"
    "ASgLMhMuZXNjYXBlbWVudC52MS5QaW5nSABSBHBpbmcSLwoGcmV0aXJlGAQgASgLMhUuZXNjYXBlbWVu"
    "dC52MS5SZXRpcmVIAFIGcmV0aXJlQgcKBWZyYW1lIvgCCgpGcm9tTGVhZGVyEjUKCGF0dGFjaGVkGAEg"
    "ASgLMhcuZXNjYXBlbWVudC52MS5BdHRhY2hlZEgAUghhdHRhY2hlZBIyCgdyZWZ1c2VkGAIgASgLMhYu"
    "ZXNjYXBlbWVudC52MS5SZWZ1c2VkSABSB3JlZnVzZWQSLwoGYXNzaWduGAMgASgLMhUuZXNjYXBlbWVu"
    "dC52MS5Bc3NpZ25IAFIGYXNzaWduEi8KBmNhbmNlbBgEIAEoCzIVLmVzY2FwZW1lbnQudjEuQ2FuY2Vs"
    "SABSBmNhbmNlbBIpCgRwb25nGAUgASgLMhMuZXNjYXBlbWVudC52MS5Qb25nSABSBHBvbmcSMgoHcmV0"
    "aXJlZBgGIAEoCzIWLmVzY2FwZW1lbnQudjEuUmV0aXJlZEgAUgdyZXRpcmVkEjUKCGZyYWdtZW50GBQg"
    "ASgLMhcuZXNjYXBlbWVudC52MS5GcmFnbWVudEgAUghmcmFnbWVudEIHCgVmcmFtZSIyCghGcmFnbWVu"
    "dBISCgRkYXRhGAEgASgMUgRkYXRhEhIKBGxhc3QYAiABKAhSBGxhc3Qi5AIKBkF0dGFjaBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhIKBHRlcm0YAiABKARSBHRlcm0SLQoGY3JlZGl0GAMgASgLMhUuZXNj"
    "YXBlbWVudC52MS5DcmVkaXRSBmNyZWRpdBIoCgRoZWxkGAQgAygLMhQuZXNjYXBlbWVudC52MS5MZWFz"
    "ZVIEaGVsZBIYCgdyZWNvcmRzGAUgASgIUgdyZWNvcmRzEhgKB2NsdXN0ZXIYBiABKAlSB2NsdXN0ZXIS"
    "HAoJZnJhZ21lbnRzGBQgASgIUglmcmFnbWVudHMSLQoSaGVhcnRiZWF0X3RpbWVvdXRzGCggASgIUhFo"
    "ZWFydGJlYXRUaW1lb3V0cxI+Chthc3NpZ25lZF9oZWFydGJlYXRfdGltZW91dHMYKSABKAhSGWFzc2ln"
    "bmVkSGVhcnRiZWF0VGltZW91dHMSEgoEc2l0ZRgyIAEoCFIEc2l0ZSJMCgZDcmVkaXQSEAoDYW55GAEg"
    "ASgNUgNhbnkSGgoIY3JpdGljYWwYAiABKA1SCGNyaXRpY2FsEhQKBXNsb3RzGAMgASgNUgVzbG90cyKT"
    "AgoEUGluZxISCgRzZW50GAEgASgDUgRzZW50EhIKBHdhbGwYAiABKANSBHdhbGwSJwoEc2FpZBgDIAMo"
    "CzITLmVzY2FwZW1lbnQudjEuU2FpZFIEc2FpZBIUCgVwYXVzZRgEIAEoA1IFcGF1c2USFgoGaGVhbHRo"
    "GAUgASgNUgZoZWFsdGgSIQoMaGVhbHRoX2NhdXNlGAYgASgJUgtoZWFsdGhDYXVzZRIfCgttZW1vcnlf"
    "dXNlZBgHIAEoBFIKbWVtb3J5VXNlZBIpChBtZW1vcnlfYXZhaWxhYmxlGAggASgEUg9tZW1vcnlBdmFp"
    "bGFibGUSHQoKcm91bmRfdHJpcBgJIAEoA1IJcm91bmRUcmlwIkwKBFNhaWQSFAoFZmVuY2UYASABKARS"
    "BWZlbmNlEhoKCHByb2dyZXNzGAIgASgBUghwcm9ncmVzcxISCgRub3RlGAMgASgJUgRub3RlIggKBlJl"
    "dGlyZSJKCghBdHRhY2hlZBISCgR0ZXJtGAEgASgEUgR0ZXJtEioKBWVuZGVkGAIgAygLMhQuZXNjYXBl"
    "bWVudC52MS5FbmRlZFIFZW5kZWQidwoHUmVmdXNlZBIsCgN3aHkYASABKA4yGi5lc2NhcGVtZW50LnYx"
    "LlJlZnVzZWQuV2h5UgN3aHkiPgoDV2h5EgsKB1VOS05PV04QABIPCgtOT1RfTEVBRElORxABEg4KCk5P"
    "X1NFU1NJT04QAhIJCgVFTkRFRBADImEKBkFzc2lnbhIOCgJhdBgBIAEoA1ICYXQSLQoEcnVucxgCIAMo"
    "CzIZLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudFIEcnVucxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRz"
    "IuUFCgpBc3NpZ25tZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNk"
    "dWUYAyABKANSA2R1ZRISCgR0YXNrGAQgASgJUgR0YXNrEhQKBWlucHV0GAUgASgMUgVpbnB1dBIYCgdh"
    "dHRlbXB0GAYgASgNUgdhdHRlbXB0EhgKB3RpbWVvdXQYByABKANSB3RpbWVvdXQSGgoIc2NoZWR1bGUY"
    "CCABKAlSCHNjaGVkdWxlEiEKDHNjaGVkdWxlZF9hdBgJIAEoA1ILc2NoZWR1bGVkQXQSIAoLdHJhY2Vw"
    "YXJlbnQYCiABKAlSC3RyYWNlcGFyZW50Eh4KCmNoZWNrcG9pbnQYCyABKAxSCmNoZWNrcG9pbnQSNwoE"
    "bWV0YRgMIAMoCzIjLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5NZXRhRW50cnlSBG1ldGESNwoEdXNl"
    "cxgNIAMoCzIjLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5Vc2VzRW50cnlSBHVzZXMSJwoPaWRlbXBv"
    "dGVuY3lfa2V5GA4gASgMUg5pZGVtcG90ZW5jeUtleRIcCglleGNsdXNpdmUYDyABKAhSCWV4Y2x1c2l2"
    "ZRIgCgxhdF9tb3N0X29uY2UYECABKAhSCmF0TW9zdE9uY2USHQoKaW5wdXRfZnJvbRgRIAEoDFIJaW5w"
    "dXRGcm9tEisKEWhlYXJ0YmVhdF90aW1lb3V0GBIgASgDUhBoZWFydGJlYXRUaW1lb3V0EiUKDmlucHV0"
    "X3NjaGVkdWxlGBkgASgJUg1pbnB1dFNjaGVkdWxlGjcKCU1ldGFFbnRyeRIQCgNrZXkYASABKAlSA2tl"
    "eRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIU"
    "CgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1l"
    "bnQudjEuRW5kZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2VudF93YWxs"
    "GAIgASgDUghzZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IHZ290V2Fs"
    "bBIOCgJhdBgFIAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUgljb250ZXN0ZWQiCQoHUmV0aXJlZCIv"
    "CgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVuZGVkEhAK"
    "A3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5lc2NhcGVt"
    "ZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwKCENBTkNF"
    "TEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNydW4YASABKAxS"
    "A3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1lbnQudjEu"
    "UmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghmaW5pc2hl"
    "ZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByABKAlSBWVy"
    "cm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXkSLgoTaGVh"
    "cnRiZWF0X3RpbWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNvbWUSCwoHVU5L"
    "Tk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8KC1JFVFJZX0FG"
    "VEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIMCghDQU5DRUxF"
    "RBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9ydFJlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBlbWVudC52MS5S"
    "ZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRSZXNwb25zZRIS"
    "CgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nl"
    "c3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRhdGEYBCABKAxS"
    "BGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyKN"
    "AQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIYCgdhdHRlbXB0"
    "GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUgAygLMhMuZXNj"
    "YXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVtYmVyEhIKBHRp"
    "bWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCABKBFSBWxldmVs"
    "EhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USFAoF"
    "cXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3BvbnNlEhQKBWFn"
    "YWluGAEgASgIUgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24S"
    "EAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEoDEgAUgNhZGQS"
    "EgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5jZWwYByABKAxI"
    "AFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVsZXZlbBItChFi"
    "cm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVyaXRlZBgWIAEo"
    "CUgAUglpbmhlcml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3RlcHNSZXNwb25z"
    "ZRIWCgZyZWNvcmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBISCgRsaXZlGAMg"
    "AygMUgRsaXZlEhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVsEisKEWJyb2Fk"
    "Y2FzdF90YXJnZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiADKAxSB3NldHRs"
    "ZWQSHAoJdW5zZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4dCIoCgxDbG9z"
    "ZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNlIpoBCg5FbnF1"
    "ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlSC3RyYWNl"
    "cGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zEiMKDXRyYWNl"
    "X2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dCKcAQoITmFtZWRSdW4SDgoCaWQYASABKAxSAmlkEhIK"
    "BHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyABKAxSBWlucHV0EhgKB29wdGlvbnMYBCABKAlSB29w"
    "dGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4KAmF0GAYgASgDUgJhdBIWCgZ1bmlxdWUYByABKAlS"
    "BnVuaXF1ZSJdCg9FbnF1ZXVlUmVzcG9uc2USNgoIZXhpc3RpbmcYASADKAsyGi5lc2NhcGVtZW50LnYx"
    "LkV4aXN0aW5nUnVuUghleGlzdGluZxISCgRydW5zGAIgAygMUgRydW5zIlkKClJ1blJlcXVlc3QSEAoD"
    "cnVuGAEgASgMUgNydW4SFgoGd2FpdGVyGAIgASgMUgZ3YWl0ZXISIQoMd2FpdGVyX2ZlbmNlGAMgASgE"
    "Ugt3YWl0ZXJGZW5jZSIfCgtSdW5SZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLCgtGaW5kUmVxdWVz"
    "dBISCgR0YXNrGAEgASgJUgR0YXNrEhAKA2tleRgCIAEoCVIDa2V5EhYKBnRlbmFudBgDIAEoCVIGdGVu"
    "YW50IiAKDEZpbmRSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJICgxXYXRjaFJlcXVlc3QSEAoDcnVu"
    "GAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA3NlcRgDIAEoBFIDc2VxInoKDVdhdGNo"
    "UmVzcG9uc2USLwoEbmV4dBgBIAEoCzIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0UgRuZXh0EhwK"
    "CXB1Ymxpc2hlchgCIAEoDFIJcHVibGlzaGVyEhoKCGZpbmlzaGVkGAMgASgIUghmaW5pc2hlZCIlCgtM"
    "aXN0UmVxdWVzdBIWCgZmaWx0ZXIYASABKAxSBmZpbHRlciI2CgxMaXN0UmVzcG9uc2USEgoEcnVucxgB"
    "IAMoDFIEcnVucxISCgRtb3JlGAIgASgIUgRtb3JlIhAKDkNhbmNlbFJlc3BvbnNlIoYBCg1TaWduYWxS"
    "ZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSFAoFdmFsdWUYAyABKAxS"
    "BXZhbHVlEjkKCGV4dGVuZGVkGBQgASgLMh0uZXNjYXBlbWVudC52MS5FeHRlbmRlZFNpZ25hbFIIZXh0"
    "ZW5kZWQiZAoORXh0ZW5kZWRTaWduYWwSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiABKAlSA2tl"
    "eRIUCgVzdGFydBgDIAEoDFIFc3RhcnQSFgoGc2VuZGVyGAQgASgMUgZzZW5kZXIiOAoOU2lnbmFsUmVz"
    "cG9uc2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWluIiIKDlVwZGF0ZVJlc3Bv"
    "bnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVu"
    "EhIKBG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdhaXRSZXBseVJlc3BvbnNl"
    "EhQKBXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIYCgdh"
    "dHRlbXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoGZm9sbG93GAQgASgIUgZm"
    "b2xsb3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNjYXBlbWVudC52MS5TcGVl"
    "Y2hSCHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkS"
    "EAoDcnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRyeV9hZnRlchgFIAEoA1IK"
    "cmV0cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxsEhAKA3J1bhgCIAEoDFID"
    "cnVuEhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1ZXN0EhgKB2NvbW1hbmQY"
    "ASABKAxSB2NvbW1hbmQiFAoSUmVzY2hlZHVsZVJlc3BvbnNlImEKFEVkaXRTY2hlZHVsZXNSZXF1ZXN0"
    "EhYKBmFjdGlvbhgBIAEoCVIGYWN0aW9uEjEKBWVkaXRzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hl"
    "ZHVsZUVkaXRSBWVkaXRzIqQBCgxTY2hlZHVsZUVkaXQSDgoCaWQYASABKAlSAmlkEhYKBmZpZWxkcxgC"
    "IAEoDFIGZmllbGRzEhAKA3J1bhgDIAEoDFIDcnVuEjUKBnJlY29yZBgEIAEoCzIdLmVzY2FwZW1lbnQu"
    "djEuU2NoZWR1bGVSZWNvcmRSBnJlY29yZBIjCg16b25lX3Jlc29sdmVkGAUgASgIUgx6b25lUmVzb2x2"
    "ZWQiUAoVRWRpdFNjaGVkdWxlc1Jlc3BvbnNlEjcKB3Jlc3VsdHMYASADKAsyHS5lc2NhcGVtZW50LnYx"
    "LlNjaGVkdWxlUmVzdWx0UgdyZXN1bHRzIpoBCg5TY2hlZHVsZVJlc3VsdBIYCgdvdXRjb21lGAEgASgJ"
    "UgdvdXRjb21lEhIKBGNvZGUYAiABKA1SBGNvZGUSGAoHbWVzc2FnZRgDIAEoCVIHbWVzc2FnZRIqCgVm"
    "YXVsdBgEIAEoCzIULmVzY2FwZW1lbnQudjEuRmF1bHRSBWZhdWx0EhQKBWZpZWxkGAUgASgJUgVmaWVs"
    "ZCKvAgoUUmVhZFNjaGVkdWxlc1JlcXVlc3QSDgoCaWQYASABKAlSAmlkEhgKB3RlbmFudHMYAiADKAlS"
    "B3RlbmFudHMSFAoFdGFza3MYAyADKAlSBXRhc2tzEhYKBnF1ZXVlcxgEIAMoCVIGcXVldWVzEhYKBnBy"
    "ZWZpeBgFIAEoCVIGcHJlZml4EhIKBHRleHQYBiABKAlSBHRleHQSGwoJYnlfcGF1c2VkGAcgASgIUghi"
    "eVBhdXNlZBIWCgZwYXVzZWQYCCABKAhSBnBhdXNlZBIYCgdmYWlsaW5nGAkgASgIUgdmYWlsaW5nEhQK"
    "BWFmdGVyGAogASgJUgVhZnRlchIUCgVsaW1pdBgLIAEoDVIFbGltaXQSGAoHcmVjb3JkcxgMIAEoCFIH"
    "cmVjb3JkcyJmChVSZWFkU2NoZWR1bGVzUmVzcG9uc2USOQoJc2NoZWR1bGVzGAEgAygLMhsuZXNjYXBl"
    "bWVudC52MS5TY2hlZHVsZUluZm9SCXNjaGVkdWxlcxISCgRtb3JlGAIgASgIUgRtb3JlIvoBCgxTY2hl"
    "ZHVsZUluZm8SDgoCaWQYASABKAlSAmlkEhgKB3ZlcnNpb24YAiABKARSB3ZlcnNpb24SEgoEdGFzaxgD"
    "IAEoCVIEdGFzaxIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSFgoGdGVuYW50GAUgASgJUgZ0ZW5hbnQSFgoG"
    "cGF1c2VkGAYgASgIUgZwYXVzZWQSGgoIZGVjbGFyZWQYByABKAhSCGRlY2xhcmVkEhIKBG5leHQYCCAB"
    "KANSBG5leHQSHgoKZGVmaW5pdGlvbhgJIAEoDFIKZGVmaW5pdGlvbhIWCgZyZWNvcmQYCiABKAxSBnJl"
    "Y29yZDKtBAoHV29ya2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdBobLmVzY2Fw"
    "ZW1lbnQudjEuT3BlblJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50LnYxLkZyb21Xb3JrZXIaGS5l"
    "c2NhcGVtZW50LnYxLkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVzY2FwZW1lbnQudjEuUmVwb3J0"
    "UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoKQ2hlY2twb2ludBIgLmVzY2Fw"
    "ZW1lbnQudjEuQ2hlY2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXNwb25z"
    "ZRI8CgNTYXkSGS5lc2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlNheVJlc3Bv"
    "bnNlEj8KBFdhaXQSGi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5XYWl0"
    "UmVzcG9uc2USQgoFU3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVzdBocLmVzY2FwZW1lbnQu"
    "djEuU3RlcHNSZXNwb25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXF1ZXN0GhwuZXNj"
    "YXBlbWVudC52MS5DbG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoLU2V0RGVmYXVsdHMSIS5l"
    "c2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNS"
    "ZXNwb25zZRJICgdEZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdBoeLmVzY2FwZW1l"
    "bnQudjEuRGVjbGFyZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUSHS5lc2NhcGVtZW50LnYxLkVu"
    "cXVldWVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9uc2USPAoDR2V0EhkuZXNjYXBl"
    "bWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI+CgVBd2FpdBIZLmVz"
    "Y2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPwoETGlzdBIa"
    "LmVzY2FwZW1lbnQudjEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxpc3RSZXNwb25zZRJCCgZD"
    "YW5jZWwSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLkNhbmNlbFJlc3Bv"
    "bnNlEkUKBlNpZ25hbBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEu"
    "U2lnbmFsUmVzcG9uc2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9nc1JlcXVlc3QaGy5lc2NhcGVt"
    "ZW50LnYxLkxvZ3NSZXNwb25zZTABMsMBCglTY2hlZHVsZXMSWgoNRWRpdFNjaGVkdWxlcxIjLmVzY2Fw"
    "ZW1lbnQudjEuRWRpdFNjaGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVtZW50LnYxLkVkaXRTY2hlZHVsZXNS"
    "ZXNwb25zZRJaCg1SZWFkU2NoZWR1bGVzEiMuZXNjYXBlbWVudC52MS5SZWFkU2NoZWR1bGVzUmVxdWVz"
    "dBokLmVzY2FwZW1lbnQudjEuUmVhZFNjaGVkdWxlc1Jlc3BvbnNlMl8KClJ1blVwZGF0ZXMSUQoKUmVz"
    "Y2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJl"
    "c2NoZWR1bGVSZXNwb25zZTKyAQoHU3RyZWFtcxJUCgtBcHBlbmRJdGVtcxIhLmVzY2FwZW1lbnQudjEu"
    "QXBwZW5kSXRlbXNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1Jlc3BvbnNlElEKClJl"
    "YWRTdHJlYW0SIC5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5S"
    "ZWFkU3RyZWFtUmVzcG9uc2UykAEKCVJ1bkxvb2t1cBI/CgRGaW5kEhouZXNjYXBlbWVudC52MS5GaW5k"
    "UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuRmluZFJlc3BvbnNlEkIKBVdhdGNoEhsuZXNjYXBlbWVudC52"
    "MS5XYXRjaFJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLldhdGNoUmVzcG9uc2UyqwEKD1dvcmtmbG93VXBk"
    "YXRlcxJFCgZVcGRhdGUSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYx"
    "LlVwZGF0ZVJlc3BvbnNlElEKCkF3YWl0UmVwbHkSIC5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXF1"
    "ZXN0GiEuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVzcG9uc2UyoQEKBVNpdGVzEksKCE9wZW5TaXRl"
    "Eh4uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLk9wZW5TaXRlUmVz"
    "cG9uc2USSwoIU3luY1NpdGUSHi5lc2NhcGVtZW50LnYxLlN5bmNTaXRlUmVxdWVzdBofLmVzY2FwZW1l"
    "bnQudjEuU3luY1NpdGVSZXNwb25zZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQtZ28vc2NoZWR1bGVy"
    "L3dvcmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3RvMw=="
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
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
