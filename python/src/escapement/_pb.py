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
    "BXZhbHVlEh4KCmNoZWNrcG9pbnQYBSABKA1SCmNoZWNrcG9pbnQiqwEKD09wZW5TaXRlUmVxdWVzdBIy"
    "CgZ3b3JrZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0UgZ3b3JrZXISGAoHY2x1c3Rl"
    "chgCIAEoCVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIFZXBvY2gSGgoIYXR0YWNoZWQYBCABKAhSCGF0"
    "dGFjaGVkEhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQiYAoQT3BlblNpdGVSZXNwb25zZRIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISGAoHcmVmdXNhbBgDIAEo"
    "CVIHcmVmdXNhbCL8BQoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMo"
    "CVIFdGFza3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoE"
    "bGFzdBgFIAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNh"
    "cHASHgoKZ2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIU"
    "CgVsZXZlbBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVx"
    "dWVzdC5MYWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEu"
    "T3BlblJlcXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MS"
    "RAoIZGVmYXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlS"
    "CGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29yZHMSPwoNcHJldmlv"
    "dXNfZXhpdBgoIAEoCzIaLmVzY2FwZW1lbnQudjEuUHJvY2Vzc0V4aXRSDHByZXZpb3VzRXhpdBo5CgtM"
    "YWJlbHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjwKDlJl"
    "c291cmNlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEaOwoN"
    "RGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIvEB"
    "CgtQcm9jZXNzRXhpdBIYCgdjbHVzdGVyGAEgASgJUgdjbHVzdGVyEhgKB3Nlc3Npb24YAiABKARSB3Nl"
    "c3Npb24SFAoFY2F1c2UYAyABKA1SBWNhdXNlEhQKBWxpdmVkGAQgASgDUgVsaXZlZBIYCgdzdW1tYXJ5"
    "GAUgASgJUgdzdW1tYXJ5EhYKBnJlcG9ydBgGIAEoCVIGcmVwb3J0EhIKBHRhc2sYByABKAlSBHRhc2sS"
    "FAoFcXVldWUYCCABKAlSBXF1ZXVlEhAKA3J1bhgJIAEoDFIDcnVuEhQKBWZlbmNlGAogASgEUgVmZW5j"
    "ZSKMAQoMT3BlblJlc3BvbnNlEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SHwoLbWF4X3BheWxvYWQY"
    "AiABKA1SCm1heFBheWxvYWQSGAoHY2x1c3RlchgDIAEoCVIHY2x1c3RlchInCg9kZWZhdWx0c19zdG9y"
    "ZWQYHiABKAhSDmRlZmF1bHRzU3RvcmVkIuEBChJTZXREZWZhdWx0c1JlcXVlc3QSGAoHc2Vzc2lvbhgB"
    "IAEoBFIHc2Vzc2lvbhJLCghkZWZhdWx0cxgCIAMoCzIvLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNS"
    "ZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgDIAEoDFIOZGVm"
    "YXVsdFJlY29yZHMaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEo"
    "CVIFdmFsdWU6AjgBIhUKE1NldERlZmF1bHRzUmVzcG9uc2Ui3AIKDkRlY2xhcmVSZXF1ZXN0EhgKB3Nl"
    "c3Npb24YASABKARSB3Nlc3Npb24SMQoFZmlsZXMYAiADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxl"
    "RmlsZVIFZmlsZXMSOwoJc2NoZWR1bGVzGAMgAygLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29y"
    "ZFIJc2NoZWR1bGVzEkEKBnF1ZXVlcxgEIAMoCzIpLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3Qu"
    "UXVldWVzRW50cnlSBnF1ZXVlcxIUCgVwcnVuZRgFIAEoCFIFcHJ1bmUSEgoEem9uZRgGIAEoCVIEem9u"
    "ZRIYCgdjbHVzdGVyGAcgASgJUgdjbHVzdGVyGjkKC1F1ZXVlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5"
    "EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEiNgoMU2NoZWR1bGVGaWxlEhIKBG5hbWUYASABKAlSBG5h"
    "bWUSEgoEZGF0YRgCIAEoDFIEZGF0YSJDCg5TY2hlZHVsZVJlY29yZBIYCgdjb21tYW5kGAEgASgMUgdj"
    "b21tYW5kEhcKB2J5X25hbWUYAiABKA1SBmJ5TmFtZSJHCg9EZWNsYXJlUmVzcG9uc2USGgoId2Fybmlu"
    "Z3MYASADKAlSCHdhcm5pbmdzEhgKB3BlbmRpbmcYAiABKAlSB3BlbmRpbmci0wEKCkZyb21Xb3JrZXIS"
    "LwoGYXR0YWNoGAEgASgLMhUuZXNjYXBlbWVudC52MS5BdHRhY2hIAFIGYXR0YWNoEi8KBmNyZWRpdBgC"
    "IAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0SABSBmNyZWRpdBIpCgRwaW5nGAMgASgLMhMuZXNjYXBl"
    "bWVudC52MS5QaW5nSABSBHBpbmcSLwoGcmV0aXJlGAQgASgLMhUuZXNjYXBlbWVudC52MS5SZXRpcmVI"
    "AFIGcmV0aXJlQgcKBWZyYW1lIvgCCgpGcm9tTGVhZGVyEjUKCGF0dGFjaGVkGAEgASgLMhcuZXNjYXBl"
    "bWVudC52MS5BdHRhY2hlZEgAUghhdHRhY2hlZBIyCgdyZWZ1c2VkGAIgASgLMhYuZXNjYXBlbWVudC52"
    "MS5SZWZ1c2VkSABSB3JlZnVzZWQSLwoGYXNzaWduGAMgASgLMhUuZXNjYXBlbWVudC52MS5Bc3NpZ25I"
    "AFIGYXNzaWduEi8KBmNhbmNlbBgEIAEoCzIVLmVzY2FwZW1lbnQudjEuQ2FuY2VsSABSBmNhbmNlbBIp"
    "CgRwb25nGAUgASgLMhMuZXNjYXBlbWVudC52MS5Qb25nSABSBHBvbmcSMgoHcmV0aXJlZBgGIAEoCzIW"
    "LmVzY2FwZW1lbnQudjEuUmV0aXJlZEgAUgdyZXRpcmVkEjUKCGZyYWdtZW50GBQgASgLMhcuZXNjYXBl"
    "bWVudC52MS5GcmFnbWVudEgAUghmcmFnbWVudEIHCgVmcmFtZSIyCghGcmFnbWVudBISCgRkYXRhGAEg"
    "ASgMUgRkYXRhEhIKBGxhc3QYAiABKAhSBGxhc3Qi5AIKBkF0dGFjaBIYCgdzZXNzaW9uGAEgASgEUgdz"
    "ZXNzaW9uEhIKBHRlcm0YAiABKARSBHRlcm0SLQoGY3JlZGl0GAMgASgLMhUuZXNjYXBlbWVudC52MS5D"
    "cmVkaXRSBmNyZWRpdBIoCgRoZWxkGAQgAygLMhQuZXNjYXBlbWVudC52MS5MZWFzZVIEaGVsZBIYCgdy"
    "ZWNvcmRzGAUgASgIUgdyZWNvcmRzEhgKB2NsdXN0ZXIYBiABKAlSB2NsdXN0ZXISHAoJZnJhZ21lbnRz"
    "GBQgASgIUglmcmFnbWVudHMSLQoSaGVhcnRiZWF0X3RpbWVvdXRzGCggASgIUhFoZWFydGJlYXRUaW1l"
    "b3V0cxI+Chthc3NpZ25lZF9oZWFydGJlYXRfdGltZW91dHMYKSABKAhSGWFzc2lnbmVkSGVhcnRiZWF0"
    "VGltZW91dHMSEgoEc2l0ZRgyIAEoCFIEc2l0ZSJMCgZDcmVkaXQSEAoDYW55GAEgASgNUgNhbnkSGgoI"
    "Y3JpdGljYWwYAiABKA1SCGNyaXRpY2FsEhQKBXNsb3RzGAMgASgNUgVzbG90cyKTAgoEUGluZxISCgRz"
    "ZW50GAEgASgDUgRzZW50EhIKBHdhbGwYAiABKANSBHdhbGwSJwoEc2FpZBgDIAMoCzITLmVzY2FwZW1l"
    "bnQudjEuU2FpZFIEc2FpZBIUCgVwYXVzZRgEIAEoA1IFcGF1c2USFgoGaGVhbHRoGAUgASgNUgZoZWFs"
    "dGgSIQoMaGVhbHRoX2NhdXNlGAYgASgJUgtoZWFsdGhDYXVzZRIfCgttZW1vcnlfdXNlZBgHIAEoBFIK"
    "bWVtb3J5VXNlZBIpChBtZW1vcnlfYXZhaWxhYmxlGAggASgEUg9tZW1vcnlBdmFpbGFibGUSHQoKcm91"
    "bmRfdHJpcBgJIAEoA1IJcm91bmRUcmlwIkwKBFNhaWQSFAoFZmVuY2UYASABKARSBWZlbmNlEhoKCHBy"
    "b2dyZXNzGAIgASgBUghwcm9ncmVzcxISCgRub3RlGAMgASgJUgRub3RlIggKBlJldGlyZSJKCghBdHRh"
    "Y2hlZBISCgR0ZXJtGAEgASgEUgR0ZXJtEioKBWVuZGVkGAIgAygLMhQuZXNjYXBlbWVudC52MS5FbmRl"
    "ZFIFZW5kZWQidwoHUmVmdXNlZBIsCgN3aHkYASABKA4yGi5lc2NhcGVtZW50LnYxLlJlZnVzZWQuV2h5"
    "UgN3aHkiPgoDV2h5EgsKB1VOS05PV04QABIPCgtOT1RfTEVBRElORxABEg4KCk5PX1NFU1NJT04QAhIJ"
    "CgVFTkRFRBADImEKBkFzc2lnbhIOCgJhdBgBIAEoA1ICYXQSLQoEcnVucxgCIAMoCzIZLmVzY2FwZW1l"
    "bnQudjEuQXNzaWdubWVudFIEcnVucxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIr4FCgpBc3NpZ25t"
    "ZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNkdWUYAyABKANSA2R1"
    "ZRISCgR0YXNrGAQgASgJUgR0YXNrEhQKBWlucHV0GAUgASgMUgVpbnB1dBIYCgdhdHRlbXB0GAYgASgN"
    "UgdhdHRlbXB0EhgKB3RpbWVvdXQYByABKANSB3RpbWVvdXQSGgoIc2NoZWR1bGUYCCABKAlSCHNjaGVk"
    "dWxlEiEKDHNjaGVkdWxlZF9hdBgJIAEoA1ILc2NoZWR1bGVkQXQSIAoLdHJhY2VwYXJlbnQYCiABKAlS"
    "C3RyYWNlcGFyZW50Eh4KCmNoZWNrcG9pbnQYCyABKAxSCmNoZWNrcG9pbnQSNwoEbWV0YRgMIAMoCzIj"
    "LmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5NZXRhRW50cnlSBG1ldGESNwoEdXNlcxgNIAMoCzIjLmVz"
    "Y2FwZW1lbnQudjEuQXNzaWdubWVudC5Vc2VzRW50cnlSBHVzZXMSJwoPaWRlbXBvdGVuY3lfa2V5GA4g"
    "ASgMUg5pZGVtcG90ZW5jeUtleRIcCglleGNsdXNpdmUYDyABKAhSCWV4Y2x1c2l2ZRIgCgxhdF9tb3N0"
    "X29uY2UYECABKAhSCmF0TW9zdE9uY2USHQoKaW5wdXRfZnJvbRgRIAEoDFIJaW5wdXRGcm9tEisKEWhl"
    "YXJ0YmVhdF90aW1lb3V0GBIgASgDUhBoZWFydGJlYXRUaW1lb3V0GjcKCU1ldGFFbnRyeRIQCgNrZXkY"
    "ASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQCgNrZXkYASAB"
    "KAlSA2tleRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRlZBgBIAMoCzIU"
    "LmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJ"
    "c2VudF93YWxsGAIgASgDUghzZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEo"
    "A1IHZ290V2FsbBIOCgJhdBgFIAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUgljb250ZXN0ZWQiCQoH"
    "UmV0aXJlZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEK"
    "BUVuZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4y"
    "GC5lc2NhcGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBAB"
    "EgwKCENBTkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNy"
    "dW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2Fw"
    "ZW1lbnQudjEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIa"
    "CghmaW5pc2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IY"
    "ByABKAlSBWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVs"
    "YXkSLgoTaGVhcnRiZWF0X3RpbWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNv"
    "bWUSCwoHVU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8K"
    "C1JFVFJZX0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIM"
    "CghDQU5DRUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9y"
    "dFJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBl"
    "bWVudC52MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRS"
    "ZXNwb25zZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24Y"
    "ASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRh"
    "dGEYBCABKAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghz"
    "cGVlY2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIY"
    "CgdhdHRlbXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUg"
    "AygLMhMuZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVt"
    "YmVyEhIKBHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCAB"
    "KBFSBWxldmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIF"
    "ZmVuY2USFAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3Bv"
    "bnNlEhQKBWFnYWluGAEgASgIUgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARS"
    "B3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEo"
    "DEgAUgNhZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5j"
    "ZWwYByABKAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVs"
    "ZXZlbBItChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVy"
    "aXRlZBgWIAEoCUgAUglpbmhlcml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3Rl"
    "cHNSZXNwb25zZRIWCgZyZWNvcmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBIS"
    "CgRsaXZlGAMgAygMUgRsaXZlEhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVs"
    "EisKEWJyb2FkY2FzdF90YXJnZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiAD"
    "KAxSB3NldHRsZWQSHAoJdW5zZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4"
    "dCIoCgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNl"
    "IpoBCg5FbnF1ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiAB"
    "KAlSC3RyYWNlcGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5z"
    "EiMKDXRyYWNlX2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dCKcAQoITmFtZWRSdW4SDgoCaWQYASAB"
    "KAxSAmlkEhIKBHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyABKAxSBWlucHV0EhgKB29wdGlvbnMY"
    "BCABKAlSB29wdGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4KAmF0GAYgASgDUgJhdBIWCgZ1bmlx"
    "dWUYByABKAlSBnVuaXF1ZSJdCg9FbnF1ZXVlUmVzcG9uc2USNgoIZXhpc3RpbmcYASADKAsyGi5lc2Nh"
    "cGVtZW50LnYxLkV4aXN0aW5nUnVuUghleGlzdGluZxISCgRydW5zGAIgAygMUgRydW5zIlkKClJ1blJl"
    "cXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFgoGd2FpdGVyGAIgASgMUgZ3YWl0ZXISIQoMd2FpdGVyX2Zl"
    "bmNlGAMgASgEUgt3YWl0ZXJGZW5jZSIfCgtSdW5SZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLCgtG"
    "aW5kUmVxdWVzdBISCgR0YXNrGAEgASgJUgR0YXNrEhAKA2tleRgCIAEoCVIDa2V5EhYKBnRlbmFudBgD"
    "IAEoCVIGdGVuYW50IiAKDEZpbmRSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJICgxXYXRjaFJlcXVl"
    "c3QSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA3NlcRgDIAEoBFIDc2Vx"
    "InoKDVdhdGNoUmVzcG9uc2USLwoEbmV4dBgBIAEoCzIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0"
    "UgRuZXh0EhwKCXB1Ymxpc2hlchgCIAEoDFIJcHVibGlzaGVyEhoKCGZpbmlzaGVkGAMgASgIUghmaW5p"
    "c2hlZCIlCgtMaXN0UmVxdWVzdBIWCgZmaWx0ZXIYASABKAxSBmZpbHRlciI2CgxMaXN0UmVzcG9uc2US"
    "EgoEcnVucxgBIAMoDFIEcnVucxISCgRtb3JlGAIgASgIUgRtb3JlIhAKDkNhbmNlbFJlc3BvbnNlIoYB"
    "Cg1TaWduYWxSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSFAoFdmFs"
    "dWUYAyABKAxSBXZhbHVlEjkKCGV4dGVuZGVkGBQgASgLMh0uZXNjYXBlbWVudC52MS5FeHRlbmRlZFNp"
    "Z25hbFIIZXh0ZW5kZWQiZAoORXh0ZW5kZWRTaWduYWwSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkY"
    "AiABKAlSA2tleRIUCgVzdGFydBgDIAEoDFIFc3RhcnQSFgoGc2VuZGVyGAQgASgMUgZzZW5kZXIiOAoO"
    "U2lnbmFsUmVzcG9uc2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWluIiIKDlVw"
    "ZGF0ZVJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAKA3J1bhgB"
    "IAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdhaXRSZXBs"
    "eVJlc3BvbnNlEhQKBXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4YASABKAxS"
    "A3J1bhIYCgdhdHRlbXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoGZm9sbG93"
    "GAQgASgIUgZmb2xsb3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNjYXBlbWVu"
    "dC52MS5TcGVlY2hSCHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIg"
    "ASgJUgNrZXkSEAoDcnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRyeV9hZnRl"
    "chgFIAEoA1IKcmV0cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxsEhAKA3J1"
    "bhgCIAEoDFIDcnVuEhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1ZXN0EhgK"
    "B2NvbW1hbmQYASABKAxSB2NvbW1hbmQiFAoSUmVzY2hlZHVsZVJlc3BvbnNlMq0ECgdXb3JrZXJzEj8K"
    "BE9wZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5PcGVuUmVzcG9u"
    "c2USQAoEV29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdvcmtlchoZLmVzY2FwZW1lbnQudjEuRnJvbUxl"
    "YWRlcigBMAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52MS5SZXBvcnRSZXF1ZXN0Gh0uZXNjYXBlbWVu"
    "dC52MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50EiAuZXNjYXBlbWVudC52MS5DaGVja3BvaW50"
    "UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlc3BvbnNlEjwKA1NheRIZLmVzY2FwZW1l"
    "bnQudjEuU2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuU2F5UmVzcG9uc2USPwoEV2FpdBIaLmVzY2Fw"
    "ZW1lbnQudjEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLldhaXRSZXNwb25zZRJCCgVTdGVwcxIb"
    "LmVzY2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5TdGVwc1Jlc3BvbnNlEkIK"
    "BUNsb3NlEhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLkNsb3NlUmVz"
    "cG9uc2UyrgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZhdWx0cxIhLmVzY2FwZW1lbnQudjEuU2V0RGVm"
    "YXVsdHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1Jlc3BvbnNlEkgKB0RlY2xhcmUS"
    "HS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVzcG9u"
    "c2Uy3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJlcXVlc3QaHi5lc2Nh"
    "cGVtZW50LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3Qa"
    "Gi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3YWl0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1"
    "ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/CgRMaXN0EhouZXNjYXBlbWVudC52MS5MaXN0"
    "UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3BvbnNlEkIKBkNhbmNlbBIZLmVzY2FwZW1lbnQu"
    "djEuUnVuUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2FuY2VsUmVzcG9uc2USRQoGU2lnbmFsEhwuZXNj"
    "YXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5TaWduYWxSZXNwb25zZRJBCgRM"
    "b2dzEhouZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTG9nc1Jlc3BvbnNl"
    "MAEyXwoKUnVuVXBkYXRlcxJRCgpSZXNjaGVkdWxlEiAuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVx"
    "dWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMrIBCgdTdHJlYW1zElQKC0FwcGVu"
    "ZEl0ZW1zEiEuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1JlcXVlc3QaIi5lc2NhcGVtZW50LnYxLkFw"
    "cGVuZEl0ZW1zUmVzcG9uc2USUQoKUmVhZFN0cmVhbRIgLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJl"
    "cXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXNwb25zZTKQAQoJUnVuTG9va3VwEj8KBEZp"
    "bmQSGi5lc2NhcGVtZW50LnYxLkZpbmRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5GaW5kUmVzcG9uc2US"
    "QgoFV2F0Y2gSGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuV2F0Y2hS"
    "ZXNwb25zZTKrAQoPV29ya2Zsb3dVcGRhdGVzEkUKBlVwZGF0ZRIcLmVzY2FwZW1lbnQudjEuU2lnbmFs"
    "UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuVXBkYXRlUmVzcG9uc2USUQoKQXdhaXRSZXBseRIgLmVzY2Fw"
    "ZW1lbnQudjEuQXdhaXRSZXBseVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXNwb25z"
    "ZTJUCgVTaXRlcxJLCghPcGVuU2l0ZRIeLmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXF1ZXN0Gh8uZXNj"
    "YXBlbWVudC52MS5PcGVuU2l0ZVJlc3BvbnNlQjtaOWdpdGh1Yi5jb20vZXNjYXBlbWVudC1nby9zY2hl"
    "ZHVsZXIvd29ya2VyL3JlbW90ZS9yZW1vdGVwYmIGcHJvdG8z"
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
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
