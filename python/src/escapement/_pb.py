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
    "Ir4FCgpBc3NpZ25tZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNk"
    "dWUYAyABKANSA2R1ZRISCgR0YXNrGAQgASgJUgR0YXNrEhQKBWlucHV0GAUgASgMUgVpbnB1dBIYCgdh"
    "dHRlbXB0GAYgASgNUgdhdHRlbXB0EhgKB3RpbWVvdXQYByABKANSB3RpbWVvdXQSGgoIc2NoZWR1bGUY"
    "CCABKAlSCHNjaGVkdWxlEiEKDHNjaGVkdWxlZF9hdBgJIAEoA1ILc2NoZWR1bGVkQXQSIAoLdHJhY2Vw"
    "YXJlbnQYCiABKAlSC3RyYWNlcGFyZW50Eh4KCmNoZWNrcG9pbnQYCyABKAxSCmNoZWNrcG9pbnQSNwoE"
    "bWV0YRgMIAMoCzIjLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5NZXRhRW50cnlSBG1ldGESNwoEdXNl"
    "cxgNIAMoCzIjLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5Vc2VzRW50cnlSBHVzZXMSJwoPaWRlbXBv"
    "dGVuY3lfa2V5GA4gASgMUg5pZGVtcG90ZW5jeUtleRIcCglleGNsdXNpdmUYDyABKAhSCWV4Y2x1c2l2"
    "ZRIgCgxhdF9tb3N0X29uY2UYECABKAhSCmF0TW9zdE9uY2USHQoKaW5wdXRfZnJvbRgRIAEoDFIJaW5w"
    "dXRGcm9tEisKEWhlYXJ0YmVhdF90aW1lb3V0GBIgASgDUhBoZWFydGJlYXRUaW1lb3V0GjcKCU1ldGFF"
    "bnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRy"
    "eRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVl"
    "bmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASAB"
    "KANSBHNlbnQSGwoJc2VudF93YWxsGAIgASgDUghzZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghn"
    "b3Rfd2FsbBgEIAEoA1IHZ290V2FsbBIOCgJhdBgFIAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUglj"
    "b250ZXN0ZWQiCQoHUmV0aXJlZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEo"
    "BFIFZmVuY2UipQEKBUVuZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIq"
    "CgN3aHkYAyABKA4yGC5lc2NhcGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dO"
    "EAASCAoETE9TVBABEgwKCENBTkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMK"
    "BlJlcG9ydBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgD"
    "IAEoDjIdLmVzY2FwZW1lbnQudjEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEo"
    "A1IHc3RhcnRlZBIaCghmaW5pc2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1"
    "bHQSFAoFZXJyb3IYByABKAlSBWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxh"
    "eRgJIAEoA1IFZGVsYXkSLgoTaGVhcnRiZWF0X3RpbWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRP"
    "dXQisgEKB091dGNvbWUSCwoHVU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBF"
    "Uk1BTkVOVBADEg8KC1JFVFJZX0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5U"
    "RVJSVVBURUQQBxIMCghDQU5DRUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJ"
    "VBANInQKDVJlcG9ydFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIg"
    "AygLMhUuZXNjYXBlbWVudC52MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3Jk"
    "cyIkCg5SZXBvcnRSZXNwb25zZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0"
    "EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARS"
    "BWZlbmNlEhIKBGRhdGEYBCABKAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVl"
    "c3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQu"
    "djEuU3BlZWNoUghzcGVlY2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIg"
    "ASgEUgVmZW5jZRIYCgdhdHRlbXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0"
    "EikKBWxpbmVzGAUgAygLMhMuZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJl"
    "chgBIAEoA1IGbnVtYmVyEhIKBHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2US"
    "FAoFbGV2ZWwYBCABKBFSBWxldmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoL"
    "V2FpdFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVm"
    "ZW5jZRgDIAEoBFIFZmVuY2USFAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2si"
    "JAoMV2FpdFJlc3BvbnNlEhQKBWFnYWluGAEgASgIUgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nl"
    "c3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNl"
    "EhIKA2FkZBgEIAEoDEgAUgNhZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVh"
    "d2FpdBIYCgZjYW5jZWwYByABKAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZl"
    "bBgUIAEoCEgAUgVsZXZlbBItChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJn"
    "ZXRzEh4KCWluaGVyaXRlZBgWIAEoCUgAUglpbmhlcml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUK"
    "A2FzayL2AQoNU3RlcHNSZXNwb25zZRIWCgZyZWNvcmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiAB"
    "KAhSBm1pc3NlZBISCgRsaXZlGAMgAygMUgRsaXZlEhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwY"
    "FCABKA1SBWxldmVsEisKEWJyb2FkY2FzdF90YXJnZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgK"
    "B3NldHRsZWQYFiADKAxSB3NldHRsZWQSHAoJdW5zZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4"
    "dBgYIAEoDFIEbmV4dCIoCgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1D"
    "bG9zZVJlc3BvbnNlIpoBCg5FbnF1ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJh"
    "Y2VwYXJlbnQYAiABKAlSC3RyYWNlcGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5h"
    "bWVkUnVuUgRydW5zEiMKDXRyYWNlX2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dCKcAQoITmFtZWRS"
    "dW4SDgoCaWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyABKAxSBWlucHV0"
    "EhgKB29wdGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4KAmF0GAYgASgD"
    "UgJhdBIWCgZ1bmlxdWUYByABKAlSBnVuaXF1ZSJdCg9FbnF1ZXVlUmVzcG9uc2USNgoIZXhpc3RpbmcY"
    "ASADKAsyGi5lc2NhcGVtZW50LnYxLkV4aXN0aW5nUnVuUghleGlzdGluZxISCgRydW5zGAIgAygMUgRy"
    "dW5zIlkKClJ1blJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFgoGd2FpdGVyGAIgASgMUgZ3YWl0ZXIS"
    "IQoMd2FpdGVyX2ZlbmNlGAMgASgEUgt3YWl0ZXJGZW5jZSIfCgtSdW5SZXNwb25zZRIQCgNydW4YASAB"
    "KAxSA3J1biJLCgtGaW5kUmVxdWVzdBISCgR0YXNrGAEgASgJUgR0YXNrEhAKA2tleRgCIAEoCVIDa2V5"
    "EhYKBnRlbmFudBgDIAEoCVIGdGVuYW50IiAKDEZpbmRSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJI"
    "CgxXYXRjaFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA3Nl"
    "cRgDIAEoBFIDc2VxInoKDVdhdGNoUmVzcG9uc2USLwoEbmV4dBgBIAEoCzIbLmVzY2FwZW1lbnQudjEu"
    "V2F0Y2hSZXF1ZXN0UgRuZXh0EhwKCXB1Ymxpc2hlchgCIAEoDFIJcHVibGlzaGVyEhoKCGZpbmlzaGVk"
    "GAMgASgIUghmaW5pc2hlZCIlCgtMaXN0UmVxdWVzdBIWCgZmaWx0ZXIYASABKAxSBmZpbHRlciI2CgxM"
    "aXN0UmVzcG9uc2USEgoEcnVucxgBIAMoDFIEcnVucxISCgRtb3JlGAIgASgIUgRtb3JlIhAKDkNhbmNl"
    "bFJlc3BvbnNlIoYBCg1TaWduYWxSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlS"
    "BG5hbWUSFAoFdmFsdWUYAyABKAxSBXZhbHVlEjkKCGV4dGVuZGVkGBQgASgLMh0uZXNjYXBlbWVudC52"
    "MS5FeHRlbmRlZFNpZ25hbFIIZXh0ZW5kZWQiZAoORXh0ZW5kZWRTaWduYWwSEgoEbmFtZRgBIAEoCVIE"
    "bmFtZRIQCgNrZXkYAiABKAlSA2tleRIUCgVzdGFydBgDIAEoDFIFc3RhcnQSFgoGc2VuZGVyGAQgASgM"
    "UgZzZW5kZXIiOAoOU2lnbmFsUmVzcG9uc2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4YFSABKAhS"
    "BWFnYWluIiIKDlVwZGF0ZVJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVwbHlSZXF1"
    "ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJUgNrZXki"
    "KgoSQXdhaXRSZXBseVJlc3BvbnNlEhQKBXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVxdWVzdBIQ"
    "CgNydW4YASABKAxSA3J1bhIYCgdhdHRlbXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyABKA1SBGxh"
    "c3QSFgoGZm9sbG93GAQgASgIUgZmb2xsb3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVzGAEgAygL"
    "MhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASABKAlSBG5h"
    "bWUSEAoDa2V5GAIgASgJUgNrZXkSEAoDcnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIEd2hhdBIf"
    "CgtyZXRyeV9hZnRlchgFIAEoA1IKcmV0cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxsGAEgASgN"
    "UgRjYWxsEhAKA3J1bhgCIAEoDFIDcnVuEhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJlc2NoZWR1"
    "bGVSZXF1ZXN0EhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQiFAoSUmVzY2hlZHVsZVJlc3BvbnNlImEK"
    "FEVkaXRTY2hlZHVsZXNSZXF1ZXN0EhYKBmFjdGlvbhgBIAEoCVIGYWN0aW9uEjEKBWVkaXRzGAIgAygL"
    "MhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUVkaXRSBWVkaXRzIqQBCgxTY2hlZHVsZUVkaXQSDgoCaWQY"
    "ASABKAlSAmlkEhYKBmZpZWxkcxgCIAEoDFIGZmllbGRzEhAKA3J1bhgDIAEoDFIDcnVuEjUKBnJlY29y"
    "ZBgEIAEoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSBnJlY29yZBIjCg16b25lX3Jlc29s"
    "dmVkGAUgASgIUgx6b25lUmVzb2x2ZWQiUAoVRWRpdFNjaGVkdWxlc1Jlc3BvbnNlEjcKB3Jlc3VsdHMY"
    "ASADKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVzdWx0UgdyZXN1bHRzIpoBCg5TY2hlZHVsZVJl"
    "c3VsdBIYCgdvdXRjb21lGAEgASgJUgdvdXRjb21lEhIKBGNvZGUYAiABKA1SBGNvZGUSGAoHbWVzc2Fn"
    "ZRgDIAEoCVIHbWVzc2FnZRIqCgVmYXVsdBgEIAEoCzIULmVzY2FwZW1lbnQudjEuRmF1bHRSBWZhdWx0"
    "EhQKBWZpZWxkGAUgASgJUgVmaWVsZCKvAgoUUmVhZFNjaGVkdWxlc1JlcXVlc3QSDgoCaWQYASABKAlS"
    "AmlkEhgKB3RlbmFudHMYAiADKAlSB3RlbmFudHMSFAoFdGFza3MYAyADKAlSBXRhc2tzEhYKBnF1ZXVl"
    "cxgEIAMoCVIGcXVldWVzEhYKBnByZWZpeBgFIAEoCVIGcHJlZml4EhIKBHRleHQYBiABKAlSBHRleHQS"
    "GwoJYnlfcGF1c2VkGAcgASgIUghieVBhdXNlZBIWCgZwYXVzZWQYCCABKAhSBnBhdXNlZBIYCgdmYWls"
    "aW5nGAkgASgIUgdmYWlsaW5nEhQKBWFmdGVyGAogASgJUgVhZnRlchIUCgVsaW1pdBgLIAEoDVIFbGlt"
    "aXQSGAoHcmVjb3JkcxgMIAEoCFIHcmVjb3JkcyJmChVSZWFkU2NoZWR1bGVzUmVzcG9uc2USOQoJc2No"
    "ZWR1bGVzGAEgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUluZm9SCXNjaGVkdWxlcxISCgRtb3Jl"
    "GAIgASgIUgRtb3JlIvoBCgxTY2hlZHVsZUluZm8SDgoCaWQYASABKAlSAmlkEhgKB3ZlcnNpb24YAiAB"
    "KARSB3ZlcnNpb24SEgoEdGFzaxgDIAEoCVIEdGFzaxIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSFgoGdGVu"
    "YW50GAUgASgJUgZ0ZW5hbnQSFgoGcGF1c2VkGAYgASgIUgZwYXVzZWQSGgoIZGVjbGFyZWQYByABKAhS"
    "CGRlY2xhcmVkEhIKBG5leHQYCCABKANSBG5leHQSHgoKZGVmaW5pdGlvbhgJIAEoDFIKZGVmaW5pdGlv"
    "bhIWCgZyZWNvcmQYCiABKAxSBnJlY29yZDKtBAoHV29ya2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52"
    "MS5PcGVuUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuT3BlblJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVt"
    "ZW50LnYxLkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50LnYxLkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIc"
    "LmVzY2FwZW1lbnQudjEuUmVwb3J0UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2US"
    "UQoKQ2hlY2twb2ludBIgLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50"
    "LnYxLkNoZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkSGS5lc2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5l"
    "c2NhcGVtZW50LnYxLlNheVJlc3BvbnNlEj8KBFdhaXQSGi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0"
    "GhsuZXNjYXBlbWVudC52MS5XYWl0UmVzcG9uc2USQgoFU3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBz"
    "UmVxdWVzdBocLmVzY2FwZW1lbnQudjEuU3RlcHNSZXNwb25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQu"
    "djEuQ2xvc2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5DbG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlv"
    "bnMSVAoLU2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2Fw"
    "ZW1lbnQudjEuU2V0RGVmYXVsdHNSZXNwb25zZRJICgdEZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNs"
    "YXJlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVl"
    "dWUSHS5lc2NhcGVtZW50LnYxLkVucXVldWVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVz"
    "cG9uc2USPAoDR2V0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5S"
    "ZXNwb25zZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEu"
    "UnVuUmVzcG9uc2USPwoETGlzdBIaLmVzY2FwZW1lbnQudjEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50"
    "LnYxLkxpc3RSZXNwb25zZRJCCgZDYW5jZWwSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2Nh"
    "cGVtZW50LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNpZ25hbBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVx"
    "dWVzdBodLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVzcG9uc2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEu"
    "TG9nc1JlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxvZ3NSZXNwb25zZTABMsMBCglTY2hlZHVsZXMSWgoN"
    "RWRpdFNjaGVkdWxlcxIjLmVzY2FwZW1lbnQudjEuRWRpdFNjaGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVt"
    "ZW50LnYxLkVkaXRTY2hlZHVsZXNSZXNwb25zZRJaCg1SZWFkU2NoZWR1bGVzEiMuZXNjYXBlbWVudC52"
    "MS5SZWFkU2NoZWR1bGVzUmVxdWVzdBokLmVzY2FwZW1lbnQudjEuUmVhZFNjaGVkdWxlc1Jlc3BvbnNl"
    "Ml8KClJ1blVwZGF0ZXMSUQoKUmVzY2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVl"
    "c3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25zZTKyAQoHU3RyZWFtcxJUCgtBcHBlbmRJ"
    "dGVtcxIhLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5BcHBl"
    "bmRJdGVtc1Jlc3BvbnNlElEKClJlYWRTdHJlYW0SIC5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXF1"
    "ZXN0GiEuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVzcG9uc2UykAEKCVJ1bkxvb2t1cBI/CgRGaW5k"
    "EhouZXNjYXBlbWVudC52MS5GaW5kUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuRmluZFJlc3BvbnNlEkIK"
    "BVdhdGNoEhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLldhdGNoUmVz"
    "cG9uc2UyqwEKD1dvcmtmbG93VXBkYXRlcxJFCgZVcGRhdGUSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJl"
    "cXVlc3QaHS5lc2NhcGVtZW50LnYxLlVwZGF0ZVJlc3BvbnNlElEKCkF3YWl0UmVwbHkSIC5lc2NhcGVt"
    "ZW50LnYxLkF3YWl0UmVwbHlSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVzcG9uc2Uy"
    "oQEKBVNpdGVzEksKCE9wZW5TaXRlEh4uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlcXVlc3QaHy5lc2Nh"
    "cGVtZW50LnYxLk9wZW5TaXRlUmVzcG9uc2USSwoIU3luY1NpdGUSHi5lc2NhcGVtZW50LnYxLlN5bmNT"
    "aXRlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuU3luY1NpdGVSZXNwb25zZUI7WjlnaXRodWIuY29tL2Vz"
    "Y2FwZW1lbnQtZ28vc2NoZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3RvMw=="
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
