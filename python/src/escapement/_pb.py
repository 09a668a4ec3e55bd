# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Chtlc2NhcGVtZW50L3YxL3dvcmtlcnMucHJvdG8SDWVzY2FwZW1lbnQudjEiSAoSQXBwZW5kSXRlbXNS"
    "ZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SGAoHY29tbWFuZBgCIAEoDFIHY29tbWFuZCIr"
    "ChNBcHBlbmRJdGVtc1Jlc3BvbnNlEhQKBWNvZGVzGAEgAygNUgVjb2RlcyJRChFSZWFkU3RyZWFtUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhYKBm9mZnNldBgDIAEoA1IG"
    "b2Zmc2V0IlsKElJlYWRTdHJlYW1SZXNwb25zZRIvCgVpdGVtcxgBIAMoCzIZLmVzY2FwZW1lbnQudjEu"
    "U3RyZWFtSXRlbVIFaXRlbXMSFAoFZW5kZWQYAiABKAhSBWVuZGVkIoIBCgpTdHJlYW1JdGVtEhAKA3J1"
    "bhgBIAEoDFIDcnVuEhIKBHN0ZXAYAiABKAlSBHN0ZXASGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIU"
    "CgV2YWx1ZRgEIAEoDFIFdmFsdWUSHgoKY2hlY2twb2ludBgFIAEoDVIKY2hlY2twb2ludCJICghTaXRl"
    "Q2FsbBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhIKBG5vZGUYAiABKAlSBG5vZGUSDgoCaWQYAyAB"
    "KAlSAmlkImwKD0V4Y2hhbmdlUmVxdWVzdBIrCgRjYWxsGAEgASgLMhcuZXNjYXBlbWVudC52MS5TaXRl"
    "Q2FsbFIEY2FsbBIYCgdjb250cm9sGAIgASgMUgdjb250cm9sEhIKBGRhdGEYAyABKAxSBGRhdGEiKAoQ"
    "RXhjaGFuZ2VSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkitgEKEENsYWltUnVuc1JlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEiwKBmxlYXNl"
    "cxgDIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBmxlYXNlcxISCgRsaXN0GAQgASgIUgRsaXN0EhQK"
    "BWFmdGVyGAUgASgMUgVhZnRlchIWCgZjb3BpZXMYBiADKAxSBmNvcGllcyJrChFDbGFpbVJ1bnNSZXNw"
    "b25zZRIqCgVlbmRlZBgBIAMoCzIULmVzY2FwZW1lbnQudjEuTGVhc2VSBWVuZGVkEioKBGhlbGQYAiAD"
    "KAsyFi5lc2NhcGVtZW50LnYxLkhlbGRSdW5SBGhlbGQiTwoHSGVsZFJ1bhIQCgNydW4YASABKAxSA3J1"
    "bhIYCgdjcmVhdGVkGAIgASgDUgdjcmVhdGVkEhgKB3JldHJpZXMYAyABKA1SB3JldHJpZXMiqgIKD1N5"
    "bmNTaXRlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2Ns"
    "dXN0ZXISFgoGc3RhdHVzGAMgASgMUgZzdGF0dXMSIQoMY2xvY2tfb2Zmc2V0GAQgASgDUgtjbG9ja09m"
    "ZnNldBIhCgxmaWxlX3ZlcnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uEicKD3Rha2VzX2RlbGV0aW9ucxgG"
    "IAEoCFIOdGFrZXNEZWxldGlvbnMSGAoHZGVsZXRlZBgHIAMoBFIHZGVsZXRlZBIfCgtwdXJnZV9pbmRl"
    "eBgIIAEoBFIKcHVyZ2VJbmRleBIhCgxwdXJnZWRfaW5kZXgYCSABKARSC3B1cmdlZEluZGV4IoIBCgxT"
    "aXRlRGVsZXRpb24SFgoGbnVtYmVyGAEgASgEUgZudW1iZXISKgoEcnVucxgCIAMoCzIWLmVzY2FwZW1l"
    "bnQudjEuSGVsZFJ1blIEcnVucxIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudBIWCgZiZWZvcmUYBCABKANS"
    "BmJlZm9yZSKGAgoQU3luY1NpdGVSZXNwb25zZRIWCgZyZXNlbmQYASABKAhSBnJlc2VuZBIbCglmaWxl"
    "X25hbWUYAiABKAlSCGZpbGVOYW1lEiEKDGZpbGVfdmVyc2lvbhgDIAEoCVILZmlsZVZlcnNpb24SGwoJ"
    "ZmlsZV9kYXRhGAQgASgMUghmaWxlRGF0YRIdCgpmaWxlX2Vycm9yGAUgASgJUglmaWxlRXJyb3ISIwoN"
    "cG9sbF9pbnRlcnZhbBgGIAEoA1IMcG9sbEludGVydmFsEjkKCWRlbGV0aW9ucxgHIAMoCzIbLmVzY2Fw"
    "ZW1lbnQudjEuU2l0ZURlbGV0aW9uUglkZWxldGlvbnMiqwEKD09wZW5TaXRlUmVxdWVzdBIyCgZ3b3Jr"
    "ZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0UgZ3b3JrZXISGAoHY2x1c3RlchgCIAEo"
    "CVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIFZXBvY2gSGgoIYXR0YWNoZWQYBCABKAhSCGF0dGFjaGVk"
    "EhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQiYAoQT3BlblNpdGVSZXNwb25zZRIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISGAoHcmVmdXNhbBgDIAEoCVIHcmVm"
    "dXNhbCL8BQoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMoCVIFdGFz"
    "a3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoEbGFzdBgF"
    "IAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNhcHASHgoK"
    "Z2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIUCgVsZXZl"
    "bBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5M"
    "YWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MSRAoIZGVm"
    "YXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1"
    "bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29yZHMSPwoNcHJldmlvdXNfZXhp"
    "dBgoIAEoCzIaLmVzY2FwZW1lbnQudjEuUHJvY2Vzc0V4aXRSDHByZXZpb3VzRXhpdBo5CgtMYWJlbHNF"
    "bnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjwKDlJlc291cmNl"
    "c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEaOwoNRGVmYXVs"
    "dHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIvEBCgtQcm9j"
    "ZXNzRXhpdBIYCgdjbHVzdGVyGAEgASgJUgdjbHVzdGVyEhgKB3Nlc3Npb24YAiABKARSB3Nlc3Npb24S"
    "FAoFY2F1c2UYAyABKA1SBWNhdXNlEhQKBWxpdmVkGAQgASgDUgVsaXZlZBIYCgdzdW1tYXJ5GAUgASgJ"
    "UgdzdW1tYXJ5EhYKBnJlcG9ydBgGIAEoCVIGcmVwb3J0EhIKBHRhc2sYByABKAlSBHRhc2sSFAoFcXVl"
    "dWUYCCABKAlSBXF1ZXVlEhAKA3J1bhgJIAEoDFIDcnVuEhQKBWZlbmNlGAogASgEUgVmZW5jZSKMAQoM"
    "T3BlblJlc3BvbnNlEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SHwoLbWF4X3BheWxvYWQYAiABKA1S"
    "Cm1heFBheWxvYWQSGAoHY2x1c3RlchgDIAEoCVIHY2x1c3RlchInCg9kZWZhdWx0c19zdG9yZWQYHiAB"
    "KAhSDmRlZmF1bHRzU3RvcmVkIuEBChJTZXREZWZhdWx0c1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhJLCghkZWZhdWx0cxgCIAMoCzIvLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0"
    "LkRlZmF1bHRzRW50cnlSCGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgDIAEoDFIOZGVmYXVsdFJl"
    "Y29yZHMaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFs"
    "dWU6AjgBIhUKE1NldERlZmF1bHRzUmVzcG9uc2Ui3AIKDkRlY2xhcmVSZXF1ZXN0EhgKB3Nlc3Npb24Y"
    "ASABKARSB3Nlc3Npb24SMQoFZmlsZXMYAiADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRmlsZVIF"
    "ZmlsZXMSOwoJc2NoZWR1bGVzGAMgAygLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29yZFIJc2No"
    "ZWR1bGVzEkEKBnF1ZXVlcxgEIAMoCzIpLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3QuUXVldWVz"
    "RW50cnlSBnF1ZXVlcxIUCgVwcnVuZRgFIAEoCFIFcHJ1bmUSEgoEem9uZRgGIAEoCVIEem9uZRIYCgdj"
    "bHVzdGVyGAcgASgJUgdjbHVzdGVyGjkKC1F1ZXVlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZh"
    "bHVlGAIgASgJUgV2YWx1ZToCOAEiNgoMU2NoZWR1bGVGaWxlEhIKBG5hbWUYASABKAlSBG5hbWUSEgoE"
    "ZGF0YRgCIAEoDFIEZGF0YSJDCg5TY2hlZHVsZVJlY29yZBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5k"
    "EhcKB2J5X25hbWUYAiABKA1SBmJ5TmFtZSJHCg9EZWNsYXJlUmVzcG9uc2USGgoId2FybmluZ3MYASAD"
    "KAlSCHdhcm5pbmdzEhgKB3BlbmRpbmcYAiABKAlSB3BlbmRpbmci0wEKCkZyb21Xb3JrZXISLwoGYXR0"
    "YWNoGAEgASgLMhUuZXNjYXBlbWVudC52MS5BdHRhY2hIAFIGYXR0YWNoEi8KBmNyZWRpdBgCIAEoCzIV"
    "LmVzY2FwZW1lbnQudjEuQ3JlZGl0SABSBmNyZWRpdBIpCgRwaW5nGAMgASgLMhMuZXNjYXBlbWVudC52"
    "MS5QaW5nSABSBHBpbmcSLwoGcmV0aXJlGAQgASgLMhUuZXNjYXBlbWVudC52MS5SZXRpcmVIAFIGcmV0"
    "aXJlQgcKBWZyYW1lIrADCgpGcm9tTGVhZGVyEjUKCGF0dGFjaGVkGAEgASgLMhcuZXNjYXBlbWVudC52"
    "MS5BdHRhY2hlZEgAUghhdHRhY2hlZBIyCgdyZWZ1c2VkGAIgASgLMhYuZXNjYXBlbWVudC52MS5SZWZ1"
    "c2VkSABSB3JlZnVzZWQSLwoGYXNzaWduGAMgASgLMhUuZXNjYXBlbWVudC52MS5Bc3NpZ25IAFIGYXNz"
    "aWduEi8KBmNhbmNlbBgEIAEoCzIVLmVzY2FwZW1lbnQudjEuQ2FuY2VsSABSBmNhbmNlbBIpCgRwb25n"
    "GAUgASgLMhMuZXNjYXBlbWVudC52MS5Qb25nSABSBHBvbmcSMgoHcmV0aXJlZBgGIAEoCzIWLmVzY2Fw"
    "ZW1lbnQudjEuUmV0aXJlZEgAUgdyZXRpcmVkEjUKCGZyYWdtZW50GBQgASgLMhcuZXNjYXBlbWVudC52"
    "MS5GcmFnbWVudEgAUghmcmFnbWVudBI2CglzaXRlX2NhbGwYMiABKAsyFy5lc2NhcGVtZW50LnYxLlNp"
    "dGVDYWxsSABSCHNpdGVDYWxsQgcKBWZyYW1lIjIKCEZyYWdtZW50EhIKBGRhdGEYASABKAxSBGRhdGES"
    "EgoEbGFzdBgCIAEoCFIEbGFzdCKDAwoGQXR0YWNoEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEgoE"
    "dGVybRgCIAEoBFIEdGVybRItCgZjcmVkaXQYAyABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdFIGY3Jl"
    "ZGl0EigKBGhlbGQYBCADKAsyFC5lc2NhcGVtZW50LnYxLkxlYXNlUgRoZWxkEhgKB3JlY29yZHMYBSAB"
    "KAhSB3JlY29yZHMSGAoHY2x1c3RlchgGIAEoCVIHY2x1c3RlchIcCglmcmFnbWVudHMYFCABKAhSCWZy"
    "YWdtZW50cxItChJoZWFydGJlYXRfdGltZW91dHMYKCABKAhSEWhlYXJ0YmVhdFRpbWVvdXRzEj4KG2Fz"
    "c2lnbmVkX2hlYXJ0YmVhdF90aW1lb3V0cxgpIAEoCFIZYXNzaWduZWRIZWFydGJlYXRUaW1lb3V0cxIS"
    "CgRzaXRlGDIgASgIUgRzaXRlEh0KCnNpdGVfY2FsbHMYMyABKAhSCXNpdGVDYWxscyJMCgZDcmVkaXQS"
    "EAoDYW55GAEgASgNUgNhbnkSGgoIY3JpdGljYWwYAiABKA1SCGNyaXRpY2FsEhQKBXNsb3RzGAMgASgN"
    "UgVzbG90cyKTAgoEUGluZxISCgRzZW50GAEgASgDUgRzZW50EhIKBHdhbGwYAiABKANSBHdhbGwSJwoE"
    "c2FpZBgDIAMoCzITLmVzY2FwZW1lbnQudjEuU2FpZFIEc2FpZBIUCgVwYXVzZRgEIAEoA1IFcGF1c2US"
    "FgoGaGVhbHRoGAUgASgNUgZoZWFsdGgSIQoMaGVhbHRoX2NhdXNlGAYgASgJUgtoZWFsdGhDYXVzZRIf"
    "CgttZW1vcnlfdXNlZBgHIAEoBFIKbWVtb3J5VXNlZBIpChBtZW1vcnlfYXZhaWxhYmxlGAggASgEUg9t"
    "ZW1vcnlBdmFpbGFibGUSHQoKcm91bmRfdHJpcBgJIAEoA1IJcm91bmRUcmlwIkwKBFNhaWQSFAoFZmVu"
    "Y2UYASABKARSBWZlbmNlEhoKCHByb2dyZXNzGAIgASgBUghwcm9ncmVzcxISCgRub3RlGAMgASgJUgRu"
    "b3RlIggKBlJldGlyZSJKCghBdHRhY2hlZBISCgR0ZXJtGAEgASgEUgR0ZXJtEioKBWVuZGVkGAIgAygL"
    "MhQuZXNjYXBlbWVudC52MS5FbmRlZFIFZW5kZWQidwoHUmVmdXNlZBIsCgN3aHkYASABKA4yGi5lc2Nh"
    "cGVtZW50LnYxLlJlZnVzZWQuV2h5UgN3aHkiPgoDV2h5EgsKB1VOS05PV04QABIPCgtOT1RfTEVBRElO"
    "RxABEg4KCk5PX1NFU1NJT04QAhIJCgVFTkRFRBADImEKBkFzc2lnbhIOCgJhdBgBIAEoA1ICYXQSLQoE"
    "cnVucxgCIAMoCzIZLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudFIEcnVucxIYCgdyZWNvcmRzGAMgASgM"
    "UgdyZWNvcmRzIp4HCgpBc3NpZ25tZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVm"
    "ZW5jZRIQCgNkdWUYAyABKANSA2R1ZRISCgR0YXNrGAQgASgJUgR0YXNrEhQKBWlucHV0GAUgASgMUgVp"
    "bnB1dBIYCgdhdHRlbXB0GAYgASgNUgdhdHRlbXB0EhgKB3RpbWVvdXQYByABKANSB3RpbWVvdXQSGgoI"
    "c2NoZWR1bGUYCCABKAlSCHNjaGVkdWxlEiEKDHNjaGVkdWxlZF9hdBgJIAEoA1ILc2NoZWR1bGVkQXQS"
    "IAoLdHJhY2VwYXJlbnQYCiABKAlSC3RyYWNlcGFyZW50Eh4KCmNoZWNrcG9pbnQYCyABKAxSCmNoZWNr"
    "cG9pbnQSNwoEbWV0YRgMIAMoCzIjLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5NZXRhRW50cnlSBG1l"
    "dGESNwoEdXNlcxgNIAMoCzIjLmVzY2FwZW1lbnQudjEuQXNzaWdubWVudC5Vc2VzRW50cnlSBHVzZXMS"
    "JwoPaWRlbXBvdGVuY3lfa2V5GA4gASgMUg5pZGVtcG90ZW5jeUtleRIcCglleGNsdXNpdmUYDyABKAhS"
    "CWV4Y2x1c2l2ZRIgCgxhdF9tb3N0X29uY2UYECABKAhSCmF0TW9zdE9uY2USHQoKaW5wdXRfZnJvbRgR"
    "IAEoDFIJaW5wdXRGcm9tEisKEWhlYXJ0YmVhdF90aW1lb3V0GBIgASgDUhBoZWFydGJlYXRUaW1lb3V0"
    "EiUKDmlucHV0X3NjaGVkdWxlGBkgASgJUg1pbnB1dFNjaGVkdWxlEiEKDHNoYXJlZF90cmFjZRgaIAEo"
    "CFILc2hhcmVkVHJhY2USFgoGdGVuYW50GBsgASgJUgZ0ZW5hbnQSIQoMdGVuYW50X2tub3duGBwgASgI"
    "Ugt0ZW5hbnRLbm93bhIbCgl0aWNrX3RpbWUYHSABKANSCHRpY2tUaW1lEhsKCXRpY2tfem9uZRgeIAEo"
    "CVIIdGlja1pvbmUSHwoLdGlja19vZmZzZXQYHyABKBFSCnRpY2tPZmZzZXQaNwoJTWV0YUVudHJ5EhAK"
    "A2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaNwoJVXNlc0VudHJ5EhAKA2tl"
    "eRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEiNAoGQ2FuY2VsEioKBWVuZGVkGAEg"
    "AygLMhQuZXNjYXBlbWVudC52MS5FbmRlZFIFZW5kZWQikgEKBFBvbmcSEgoEc2VudBgBIAEoA1IEc2Vu"
    "dBIbCglzZW50X3dhbGwYAiABKANSCHNlbnRXYWxsEhAKA2dvdBgDIAEoA1IDZ290EhkKCGdvdF93YWxs"
    "GAQgASgDUgdnb3RXYWxsEg4KAmF0GAUgASgDUgJhdBIcCgljb250ZXN0ZWQYMiABKAhSCWNvbnRlc3Rl"
    "ZCIJCgdSZXRpcmVkIi8KBUxlYXNlEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5j"
    "ZSKlAQoFRW5kZWQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEioKA3doeRgD"
    "IAEoDjIYLmVzY2FwZW1lbnQudjEuRW5kZWQuV2h5UgN3aHkiSAoDV2h5EgsKB1VOS05PV04QABIICgRM"
    "T1NUEAESDAoIQ0FOQ0VMRUQQAhINCglUSU1FRF9PVVQQAxINCglQUkVFTVBURUQQBCLkAwoGUmVwb3J0"
    "EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRI3CgdvdXRjb21lGAMgASgOMh0u"
    "ZXNjYXBlbWVudC52MS5SZXBvcnQuT3V0Y29tZVIHb3V0Y29tZRIYCgdzdGFydGVkGAQgASgDUgdzdGFy"
    "dGVkEhoKCGZpbmlzaGVkGAUgASgDUghmaW5pc2hlZBIWCgZyZXN1bHQYBiABKAxSBnJlc3VsdBIUCgVl"
    "cnJvchgHIAEoCVIFZXJyb3ISGgoIcGFuaWNrZWQYCCABKAhSCHBhbmlja2VkEhQKBWRlbGF5GAkgASgD"
    "UgVkZWxheRIuChNoZWFydGJlYXRfdGltZWRfb3V0GAogASgIUhFoZWFydGJlYXRUaW1lZE91dCKyAQoH"
    "T3V0Y29tZRILCgdVTktOT1dOEAASDQoJU1VDQ0VFREVEEAESCgoGRkFJTEVEEAISDQoJUEVSTUFORU5U"
    "EAMSDwoLUkVUUllfQUZURVIQBBILCgdTTk9PWkVEEAUSDAoIUkVMRUFTRUQQBhIPCgtJTlRFUlJVUFRF"
    "RBAHEgwKCENBTkNFTEVEEAkSDgoKVU5SRUFEQUJMRRAKEgkKBVdBSVRTEAsSCgoGTUlTRklUEA0idAoN"
    "UmVwb3J0UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEi8KB3JlcG9ydHMYAiADKAsyFS5l"
    "c2NhcGVtZW50LnYxLlJlcG9ydFIHcmVwb3J0cxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIiQKDlJl"
    "cG9ydFJlc3BvbnNlEhIKBGxhdGUYASADKA1SBGxhdGUiaQoRQ2hlY2twb2ludFJlcXVlc3QSGAoHc2Vz"
    "c2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2US"
    "EgoEZGF0YRgEIAEoDFIEZGF0YSIUChJDaGVja3BvaW50UmVzcG9uc2UiWQoKU2F5UmVxdWVzdBIYCgdz"
    "ZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKCHNwZWVjaGVzGAIgAygLMhUuZXNjYXBlbWVudC52MS5TcGVl"
    "Y2hSCHNwZWVjaGVzIo0BCgZTcGVlY2gSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZl"
    "bmNlEhgKB2F0dGVtcHQYAyABKA1SB2F0dGVtcHQSFgoGb2Zmc2V0GAQgASgDUgZvZmZzZXQSKQoFbGlu"
    "ZXMYBSADKAsyEy5lc2NhcGVtZW50LnYxLkxpbmVSBWxpbmVzInQKBExpbmUSFgoGbnVtYmVyGAEgASgD"
    "UgZudW1iZXISEgoEdGltZRgCIAEoA1IEdGltZRIWCgZzb3VyY2UYAyABKAlSBnNvdXJjZRIUCgVsZXZl"
    "bBgEIAEoEVIFbGV2ZWwSEgoEdGV4dBgFIAEoCVIEdGV4dCINCgtTYXlSZXNwb25zZSJ5CgtXYWl0UmVx"
    "dWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMg"
    "ASgEUgVmZW5jZRIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSEgoEYmFjaxgFIAEoCFIEYmFjayIkCgxXYWl0"
    "UmVzcG9uc2USFAoFYWdhaW4YASABKAhSBWFnYWluIsQCCgxTdGVwc1JlcXVlc3QSGAoHc2Vzc2lvbhgB"
    "IAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoDYWRk"
    "GAQgASgMSABSA2FkZBISCgNnZXQYBSABKAxIAFIDZ2V0EhYKBWF3YWl0GAYgASgMSABSBWF3YWl0EhgK"
    "BmNhbmNlbBgHIAEoDEgAUgZjYW5jZWwSFAoEbGl2ZRgIIAEoDUgAUgRsaXZlEhYKBWxldmVsGBQgASgI"
    "SABSBWxldmVsEi0KEWJyb2FkY2FzdF90YXJnZXRzGBUgASgISABSEGJyb2FkY2FzdFRhcmdldHMSHgoJ"
    "aW5oZXJpdGVkGBYgASgJSABSCWluaGVyaXRlZBIUCgRwYWdlGBcgASgMSABSBHBhZ2VCBQoDYXNrIvYB"
    "Cg1TdGVwc1Jlc3BvbnNlEhYKBnJlY29yZBgBIAEoDFIGcmVjb3JkEhYKBm1pc3NlZBgCIAEoCFIGbWlz"
    "c2VkEhIKBGxpdmUYAyADKAxSBGxpdmUSEgoEbGFzdBgEIAEoDVIEbGFzdBIUCgVsZXZlbBgUIAEoDVIF"
    "bGV2ZWwSKwoRYnJvYWRjYXN0X3RhcmdldHMYFSABKAxSEGJyb2FkY2FzdFRhcmdldHMSGAoHc2V0dGxl"
    "ZBgWIAMoDFIHc2V0dGxlZBIcCgl1bnNldHRsZWQYFyADKAxSCXVuc2V0dGxlZBISCgRuZXh0GBggASgM"
    "UgRuZXh0IigKDENsb3NlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uIg8KDUNsb3NlUmVz"
    "cG9uc2UiwQEKDkVucXVldWVSZXF1ZXN0EhQKBWNhbGxzGAEgASgMUgVjYWxscxIgCgt0cmFjZXBhcmVu"
    "dBgCIAEoCVILdHJhY2VwYXJlbnQSKwoEcnVucxgDIAMoCzIXLmVzY2FwZW1lbnQudjEuTmFtZWRSdW5S"
    "BHJ1bnMSIwoNdHJhY2VfY29udGV4dBgeIAEoCVIMdHJhY2VDb250ZXh0EiUKDmhhbmRsZXJfdGVuYW50"
    "GB8gASgJUg1oYW5kbGVyVGVuYW50IpwBCghOYW1lZFJ1bhIOCgJpZBgBIAEoDFICaWQSEgoEdGFzaxgC"
    "IAEoCVIEdGFzaxIUCgVpbnB1dBgDIAEoDFIFaW5wdXQSGAoHb3B0aW9ucxgEIAEoCVIHb3B0aW9ucxIU"
    "CgVkZWxheRgFIAEoA1IFZGVsYXkSDgoCYXQYBiABKANSAmF0EhYKBnVuaXF1ZRgHIAEoCVIGdW5pcXVl"
    "Io0BCg9FbnF1ZXVlUmVzcG9uc2USNgoIZXhpc3RpbmcYASADKAsyGi5lc2NhcGVtZW50LnYxLkV4aXN0"
    "aW5nUnVuUghleGlzdGluZxISCgRydW5zGAIgAygMUgRydW5zEi4KE3JlYWRfaGFuZGxlcl90ZW5hbnQY"
    "AyABKAhSEXJlYWRIYW5kbGVyVGVuYW50IlkKClJ1blJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFgoG"
    "d2FpdGVyGAIgASgMUgZ3YWl0ZXISIQoMd2FpdGVyX2ZlbmNlGAMgASgEUgt3YWl0ZXJGZW5jZSIfCgtS"
    "dW5SZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLCgtGaW5kUmVxdWVzdBISCgR0YXNrGAEgASgJUgR0"
    "YXNrEhAKA2tleRgCIAEoCVIDa2V5EhYKBnRlbmFudBgDIAEoCVIGdGVuYW50IiAKDEZpbmRSZXNwb25z"
    "ZRIQCgNydW4YASABKAxSA3J1biJICgxXYXRjaFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVu"
    "Y2UYAiABKARSBWZlbmNlEhAKA3NlcRgDIAEoBFIDc2VxInoKDVdhdGNoUmVzcG9uc2USLwoEbmV4dBgB"
    "IAEoCzIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0UgRuZXh0EhwKCXB1Ymxpc2hlchgCIAEoDFIJ"
    "cHVibGlzaGVyEhoKCGZpbmlzaGVkGAMgASgIUghmaW5pc2hlZCIlCgtMaXN0UmVxdWVzdBIWCgZmaWx0"
    "ZXIYASABKAxSBmZpbHRlciI2CgxMaXN0UmVzcG9uc2USEgoEcnVucxgBIAMoDFIEcnVucxISCgRtb3Jl"
    "GAIgASgIUgRtb3JlIhAKDkNhbmNlbFJlc3BvbnNlIoYBCg1TaWduYWxSZXF1ZXN0EhAKA3J1bhgBIAEo"
    "DFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSFAoFdmFsdWUYAyABKAxSBXZhbHVlEjkKCGV4dGVuZGVk"
    "GBQgASgLMh0uZXNjYXBlbWVudC52MS5FeHRlbmRlZFNpZ25hbFIIZXh0ZW5kZWQiZAoORXh0ZW5kZWRT"
    "aWduYWwSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiABKAlSA2tleRIUCgVzdGFydBgDIAEoDFIF"
    "c3RhcnQSFgoGc2VuZGVyGAQgASgMUgZzZW5kZXIiOAoOU2lnbmFsUmVzcG9uc2USEAoDcnVuGBQgASgM"
    "UgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWluIiIKDlVwZGF0ZVJlc3BvbnNlEhAKA3J1bhgBIAEoDFID"
    "cnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5h"
    "bWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdhaXRSZXBseVJlc3BvbnNlEhQKBXJlcGx5GAEgASgMUgVy"
    "ZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIYCgdhdHRlbXB0GAIgASgNUgdhdHRl"
    "bXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoGZm9sbG93GAQgASgIUgZmb2xsb3ciQQoMTG9nc1Jlc3Bv"
    "bnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNwZWVjaGVzInQKBUZh"
    "dWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSEAoDcnVuGAMgASgMUgNydW4S"
    "EgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRyeV9hZnRlchgFIAEoA1IKcmV0cnlBZnRlciJLCgtFeGlz"
    "dGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxsEhAKA3J1bhgCIAEoDFIDcnVuEhYKBm1lcmdlZBgDIAEo"
    "CFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1ZXN0EhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQimwEK"
    "Fk5hbWVkUmVzY2hlZHVsZVJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SFwoHZHVlX25vdxgCIAEoCFIG"
    "ZHVlTm93EhQKBWRlbGF5GAMgASgDUgVkZWxheRIOCgJhdBgEIAEoA1ICYXQSGgoIcHJpb3JpdHkYBSAB"
    "KAlSCHByaW9yaXR5EhQKBXF1ZXVlGAYgASgJUgVxdWV1ZSIUChJSZXNjaGVkdWxlUmVzcG9uc2UiYQoU"
    "RWRpdFNjaGVkdWxlc1JlcXVlc3QSFgoGYWN0aW9uGAEgASgJUgZhY3Rpb24SMQoFZWRpdHMYAiADKAsy"
    "Gy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRWRpdFIFZWRpdHMimQIKDFNjaGVkdWxlRWRpdBIOCgJpZBgB"
    "IAEoCVICaWQSFgoGZmllbGRzGAIgASgMUgZmaWVsZHMSEAoDcnVuGAMgASgMUgNydW4SNQoGcmVjb3Jk"
    "GAQgASgLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29yZFIGcmVjb3JkEiMKDXpvbmVfcmVzb2x2"
    "ZWQYBSABKAhSDHpvbmVSZXNvbHZlZBIhCgxvcHRpb25fZmxhZ3MYBiABKA1SC29wdGlvbkZsYWdzEikK"
    "EGV4cGxpY2l0X29wdGlvbnMYByADKAlSD2V4cGxpY2l0T3B0aW9ucxIlCg5oYW5kbGVyX3RlbmFudBgI"
    "IAEoCVINaGFuZGxlclRlbmFudCKAAQoVRWRpdFNjaGVkdWxlc1Jlc3BvbnNlEjcKB3Jlc3VsdHMYASAD"
    "KAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVzdWx0UgdyZXN1bHRzEi4KE3JlYWRfaGFuZGxlcl90"
    "ZW5hbnQYAiABKAhSEXJlYWRIYW5kbGVyVGVuYW50IpUCCg5TY2hlZHVsZVJlc3VsdBIYCgdvdXRjb21l"
    "GAEgASgJUgdvdXRjb21lEhIKBGNvZGUYAiABKA1SBGNvZGUSGAoHbWVzc2FnZRgDIAEoCVIHbWVzc2Fn"
    "ZRIqCgVmYXVsdBgEIAEoCzIULmVzY2FwZW1lbnQudjEuRmF1bHRSBWZhdWx0EhQKBWZpZWxkGAUgASgJ"
    "UgVmaWVsZBIUCgVtb3ZlZBgGIAEoCFIFbW92ZWQSJwoPcHJldmlvdXNfdGVuYW50GAcgASgJUg5wcmV2"
    "aW91c1RlbmFudBI6Cgh3YXJuaW5ncxgIIAMoCzIeLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVXYXJuaW5n"
    "Ugh3YXJuaW5ncyI5Cg9TY2hlZHVsZVdhcm5pbmcSEgoEa2luZBgBIAEoCVIEa2luZBISCgR0ZXh0GAIg"
    "ASgJUgR0ZXh0Iq8CChRSZWFkU2NoZWR1bGVzUmVxdWVzdBIOCgJpZBgBIAEoCVICaWQSGAoHdGVuYW50"
    "cxgCIAMoCVIHdGVuYW50cxIUCgV0YXNrcxgDIAMoCVIFdGFza3MSFgoGcXVldWVzGAQgAygJUgZxdWV1"
    "ZXMSFgoGcHJlZml4GAUgASgJUgZwcmVmaXgSEgoEdGV4dBgGIAEoCVIEdGV4dBIbCglieV9wYXVzZWQY"
    "ByABKAhSCGJ5UGF1c2VkEhYKBnBhdXNlZBgIIAEoCFIGcGF1c2VkEhgKB2ZhaWxpbmcYCSABKAhSB2Zh"
    "aWxpbmcSFAoFYWZ0ZXIYCiABKAlSBWFmdGVyEhQKBWxpbWl0GAsgASgNUgVsaW1pdBIYCgdyZWNvcmRz"
    "GAwgASgIUgdyZWNvcmRzImYKFVJlYWRTY2hlZHVsZXNSZXNwb25zZRI5CglzY2hlZHVsZXMYASADKAsy"
    "Gy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlSW5mb1IJc2NoZWR1bGVzEhIKBG1vcmUYAiABKAhSBG1vcmUi"
    "mAIKDFNjaGVkdWxlSW5mbxIOCgJpZBgBIAEoCVICaWQSGAoHdmVyc2lvbhgCIAEoBFIHdmVyc2lvbhIS"
    "CgR0YXNrGAMgASgJUgR0YXNrEhQKBXF1ZXVlGAQgASgJUgVxdWV1ZRIWCgZ0ZW5hbnQYBSABKAlSBnRl"
    "bmFudBIWCgZwYXVzZWQYBiABKAhSBnBhdXNlZBIaCghkZWNsYXJlZBgHIAEoCFIIZGVjbGFyZWQSEgoE"
    "bmV4dBgIIAEoA1IEbmV4dBIeCgpkZWZpbml0aW9uGAkgASgMUgpkZWZpbml0aW9uEhYKBnJlY29yZBgK"
    "IAEoDFIGcmVjb3JkEhwKCWluaGVyaXRlZBgLIAEoDFIJaW5oZXJpdGVkMq0ECgdXb3JrZXJzEj8KBE9w"
    "ZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5PcGVuUmVzcG9uc2US"
    "QAoEV29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdvcmtlchoZLmVzY2FwZW1lbnQudjEuRnJvbUxlYWRl"
    "cigBMAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52MS5SZXBvcnRSZXF1ZXN0Gh0uZXNjYXBlbWVudC52"
    "MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50EiAuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVx"
    "dWVzdBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlc3BvbnNlEjwKA1NheRIZLmVzY2FwZW1lbnQu"
    "djEuU2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuU2F5UmVzcG9uc2USPwoEV2FpdBIaLmVzY2FwZW1l"
    "bnQudjEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLldhaXRSZXNwb25zZRJCCgVTdGVwcxIbLmVz"
    "Y2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5TdGVwc1Jlc3BvbnNlEkIKBUNs"
    "b3NlEhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLkNsb3NlUmVzcG9u"
    "c2UyrgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZhdWx0cxIhLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVs"
    "dHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1Jlc3BvbnNlEkgKB0RlY2xhcmUSHS5l"
    "c2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVzcG9uc2Uy"
    "3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJlcXVlc3QaHi5lc2NhcGVt"
    "ZW50LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5l"
    "c2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3YWl0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0"
    "GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/CgRMaXN0EhouZXNjYXBlbWVudC52MS5MaXN0UmVx"
    "dWVzdBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3BvbnNlEkIKBkNhbmNlbBIZLmVzY2FwZW1lbnQudjEu"
    "UnVuUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2FuY2VsUmVzcG9uc2USRQoGU2lnbmFsEhwuZXNjYXBl"
    "bWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5TaWduYWxSZXNwb25zZRJBCgRMb2dz"
    "EhouZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTG9nc1Jlc3BvbnNlMAEy"
    "wwEKCVNjaGVkdWxlcxJaCg1FZGl0U2NoZWR1bGVzEiMuZXNjYXBlbWVudC52MS5FZGl0U2NoZWR1bGVz"
    "UmVxdWVzdBokLmVzY2FwZW1lbnQudjEuRWRpdFNjaGVkdWxlc1Jlc3BvbnNlEloKDVJlYWRTY2hlZHVs"
    "ZXMSIy5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVsZXNSZXF1ZXN0GiQuZXNjYXBlbWVudC52MS5SZWFk"
    "U2NoZWR1bGVzUmVzcG9uc2UyXwoKUnVuVXBkYXRlcxJRCgpSZXNjaGVkdWxlEiAuZXNjYXBlbWVudC52"
    "MS5SZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMmkKD05h"
    "bWVkUnVuVXBkYXRlcxJWCgpSZXNjaGVkdWxlEiUuZXNjYXBlbWVudC52MS5OYW1lZFJlc2NoZWR1bGVS"
    "ZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVzcG9uc2UysgEKB1N0cmVhbXMSVAoLQXBw"
    "ZW5kSXRlbXMSIS5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEu"
    "QXBwZW5kSXRlbXNSZXNwb25zZRJRCgpSZWFkU3RyZWFtEiAuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFt"
    "UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlc3BvbnNlMpABCglSdW5Mb29rdXASPwoE"
    "RmluZBIaLmVzY2FwZW1lbnQudjEuRmluZFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkZpbmRSZXNwb25z"
    "ZRJCCgVXYXRjaBIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5XYXRj"
    "aFJlc3BvbnNlMqsBCg9Xb3JrZmxvd1VwZGF0ZXMSRQoGVXBkYXRlEhwuZXNjYXBlbWVudC52MS5TaWdu"
    "YWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5VcGRhdGVSZXNwb25zZRJRCgpBd2FpdFJlcGx5EiAuZXNj"
    "YXBlbWVudC52MS5Bd2FpdFJlcGx5UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlc3Bv"
    "bnNlMqEBCgVTaXRlcxJLCghPcGVuU2l0ZRIeLmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXF1ZXN0Gh8u"
    "ZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlc3BvbnNlEksKCFN5bmNTaXRlEh4uZXNjYXBlbWVudC52MS5T"
    "eW5jU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLlN5bmNTaXRlUmVzcG9uc2UyXAoKU2l0ZUNsYWlt"
    "cxJOCglDbGFpbVJ1bnMSHy5lc2NhcGVtZW50LnYxLkNsYWltUnVuc1JlcXVlc3QaIC5lc2NhcGVtZW50"
    "LnYxLkNsYWltUnVuc1Jlc3BvbnNlMlgKCVNpdGVDYWxscxJLCghFeGNoYW5nZRIeLmVzY2FwZW1lbnQu"
    "djEuRXhjaGFuZ2VSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5FeGNoYW5nZVJlc3BvbnNlQjtaOWdpdGh1"
    "Yi5jb20vZXNjYXBlbWVudC1nby9zY2hlZHVsZXIvd29ya2VyL3JlbW90ZS9yZW1vdGVwYmIGcHJvdG8z"
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SiteCall = _message("escapement.v1.SiteCall")
ExchangeRequest = _message("escapement.v1.ExchangeRequest")
ExchangeResponse = _message("escapement.v1.ExchangeResponse")
ClaimRunsRequest = _message("escapement.v1.ClaimRunsRequest")
ClaimRunsResponse = _message("escapement.v1.ClaimRunsResponse")
HeldRun = _message("escapement.v1.HeldRun")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SiteDeletion = _message("escapement.v1.SiteDeletion")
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
NamedRescheduleRequest = _message("escapement.v1.NamedRescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ScheduleWarning = _message("escapement.v1.ScheduleWarning")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "Ch5lc2NhcGVtZW50L3B5dGhvbi9zdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1"
    "cxI5CgdkZXRhaWxzGAMgAygLMh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxz"
    "Ij8KDFN0YXR1c0RldGFpbBIZCgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIF"
    "dmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
