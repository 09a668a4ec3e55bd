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
    "UgdyZWNvcmRzIsMGCgpBc3NpZ25tZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVm"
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
    "Ugt0ZW5hbnRLbm93bho3CglNZXRhRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlS"
    "BXZhbHVlOgI4ARo3CglVc2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZh"
    "bHVlOgI4ASI0CgZDYW5jZWwSKgoFZW5kZWQYASADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRl"
    "ZCKSAQoEUG9uZxISCgRzZW50GAEgASgDUgRzZW50EhsKCXNlbnRfd2FsbBgCIAEoA1IIc2VudFdhbGwS"
    "EAoDZ290GAMgASgDUgNnb3QSGQoIZ290X3dhbGwYBCABKANSB2dvdFdhbGwSDgoCYXQYBSABKANSAmF0"
    "EhwKCWNvbnRlc3RlZBgyIAEoCFIJY29udGVzdGVkIgkKB1JldGlyZWQiLwoFTGVhc2USEAoDcnVuGAEg"
    "ASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlIqUBCgVFbmRlZBIQCgNydW4YASABKAxSA3J1bhIU"
    "CgVmZW5jZRgCIAEoBFIFZmVuY2USKgoDd2h5GAMgASgOMhguZXNjYXBlbWVudC52MS5FbmRlZC5XaHlS"
    "A3doeSJICgNXaHkSCwoHVU5LTk9XThAAEggKBExPU1QQARIMCghDQU5DRUxFRBACEg0KCVRJTUVEX09V"
    "VBADEg0KCVBSRUVNUFRFRBAEIuQDCgZSZXBvcnQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiAB"
    "KARSBWZlbmNlEjcKB291dGNvbWUYAyABKA4yHS5lc2NhcGVtZW50LnYxLlJlcG9ydC5PdXRjb21lUgdv"
    "dXRjb21lEhgKB3N0YXJ0ZWQYBCABKANSB3N0YXJ0ZWQSGgoIZmluaXNoZWQYBSABKANSCGZpbmlzaGVk"
    "EhYKBnJlc3VsdBgGIAEoDFIGcmVzdWx0EhQKBWVycm9yGAcgASgJUgVlcnJvchIaCghwYW5pY2tlZBgI"
    "IAEoCFIIcGFuaWNrZWQSFAoFZGVsYXkYCSABKANSBWRlbGF5Ei4KE2hlYXJ0YmVhdF90aW1lZF9vdXQY"
    "CiABKAhSEWhlYXJ0YmVhdFRpbWVkT3V0IrIBCgdPdXRjb21lEgsKB1VOS05PV04QABINCglTVUNDRUVE"
    "RUQQARIKCgZGQUlMRUQQAhINCglQRVJNQU5FTlQQAxIPCgtSRVRSWV9BRlRFUhAEEgsKB1NOT09aRUQQ"
    "BRIMCghSRUxFQVNFRBAGEg8KC0lOVEVSUlVQVEVEEAcSDAoIQ0FOQ0VMRUQQCRIOCgpVTlJFQURBQkxF"
    "EAoSCQoFV0FJVFMQCxIKCgZNSVNGSVQQDSJ0Cg1SZXBvcnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARS"
    "B3Nlc3Npb24SLwoHcmVwb3J0cxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuUmVwb3J0UgdyZXBvcnRzEhgK"
    "B3JlY29yZHMYAyABKAxSB3JlY29yZHMiJAoOUmVwb3J0UmVzcG9uc2USEgoEbGF0ZRgBIAMoDVIEbGF0"
    "ZSJpChFDaGVja3BvaW50UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEo"
    "DFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgRkYXRhGAQgASgMUgRkYXRhIhQKEkNoZWNrcG9p"
    "bnRSZXNwb25zZSJZCgpTYXlSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SMQoIc3BlZWNo"
    "ZXMYAiADKAsyFS5lc2NhcGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMijQEKBlNwZWVjaBIQCgNydW4Y"
    "ASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIW"
    "CgZvZmZzZXQYBCABKANSBm9mZnNldBIpCgVsaW5lcxgFIAMoCzITLmVzY2FwZW1lbnQudjEuTGluZVIF"
    "bGluZXMidAoETGluZRIWCgZudW1iZXIYASABKANSBm51bWJlchISCgR0aW1lGAIgASgDUgR0aW1lEhYK"
    "BnNvdXJjZRgDIAEoCVIGc291cmNlEhQKBWxldmVsGAQgASgRUgVsZXZlbBISCgR0ZXh0GAUgASgJUgR0"
    "ZXh0Ig0KC1NheVJlc3BvbnNlInkKC1dhaXRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24S"
    "EAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhQKBXF1ZXVlGAQgASgJUgVxdWV1"
    "ZRISCgRiYWNrGAUgASgIUgRiYWNrIiQKDFdhaXRSZXNwb25zZRIUCgVhZ2FpbhgBIAEoCFIFYWdhaW4i"
    "xAIKDFN0ZXBzUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVu"
    "EhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgNhZGQYBCABKAxIAFIDYWRkEhIKA2dldBgFIAEoDEgAUgNn"
    "ZXQSFgoFYXdhaXQYBiABKAxIAFIFYXdhaXQSGAoGY2FuY2VsGAcgASgMSABSBmNhbmNlbBIUCgRsaXZl"
    "GAggASgNSABSBGxpdmUSFgoFbGV2ZWwYFCABKAhIAFIFbGV2ZWwSLQoRYnJvYWRjYXN0X3RhcmdldHMY"
    "FSABKAhIAFIQYnJvYWRjYXN0VGFyZ2V0cxIeCglpbmhlcml0ZWQYFiABKAlIAFIJaW5oZXJpdGVkEhQK"
    "BHBhZ2UYFyABKAxIAFIEcGFnZUIFCgNhc2si9gEKDVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEgASgM"
    "UgZyZWNvcmQSFgoGbWlzc2VkGAIgASgIUgZtaXNzZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRsYXN0"
    "GAQgASgNUgRsYXN0EhQKBWxldmVsGBQgASgNUgVsZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEo"
    "DFIQYnJvYWRjYXN0VGFyZ2V0cxIYCgdzZXR0bGVkGBYgAygMUgdzZXR0bGVkEhwKCXVuc2V0dGxlZBgX"
    "IAMoDFIJdW5zZXR0bGVkEhIKBG5leHQYGCABKAxSBG5leHQiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nlc3Np"
    "b24YASABKARSB3Nlc3Npb24iDwoNQ2xvc2VSZXNwb25zZSKaAQoORW5xdWV1ZVJlcXVlc3QSFAoFY2Fs"
    "bHMYASABKAxSBWNhbGxzEiAKC3RyYWNlcGFyZW50GAIgASgJUgt0cmFjZXBhcmVudBIrCgRydW5zGAMg"
    "AygLMhcuZXNjYXBlbWVudC52MS5OYW1lZFJ1blIEcnVucxIjCg10cmFjZV9jb250ZXh0GB4gASgJUgx0"
    "cmFjZUNvbnRleHQinAEKCE5hbWVkUnVuEg4KAmlkGAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0YXNr"
    "EhQKBWlucHV0GAMgASgMUgVpbnB1dBIYCgdvcHRpb25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5GAUg"
    "ASgDUgVkZWxheRIOCgJhdBgGIAEoA1ICYXQSFgoGdW5pcXVlGAcgASgJUgZ1bmlxdWUiXQoPRW5xdWV1"
    "ZVJlc3BvbnNlEjYKCGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhp"
    "c3RpbmcSEgoEcnVucxgCIAMoDFIEcnVucyJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYK"
    "BndhaXRlchgCIAEoDFIGd2FpdGVyEiEKDHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoL"
    "UnVuUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIE"
    "dGFzaxIQCgNrZXkYAiABKAlSA2tleRIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9u"
    "c2USEAoDcnVuGAEgASgMUgNydW4iSAoMV2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZl"
    "bmNlGAIgASgEUgVmZW5jZRIQCgNzZXEYAyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQY"
    "ASABKAsyGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxS"
    "CXB1Ymxpc2hlchIaCghmaW5pc2hlZBgDIAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmls"
    "dGVyGAEgASgMUgZmaWx0ZXIiNgoMTGlzdFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9y"
    "ZRgCIAEoCFIEbW9yZSIQCg5DYW5jZWxSZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASAB"
    "KAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRl"
    "ZBgUIAEoCzIdLmVzY2FwZW1lbnQudjEuRXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkImQKDkV4dGVuZGVk"
    "U2lnbmFsEhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyABKAxS"
    "BXN0YXJ0EhYKBnNlbmRlchgEIAEoDFIGc2VuZGVyIjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgUIAEo"
    "DFIDcnVuEhQKBWFnYWluGBUgASgIUgVhZ2FpbiIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASABKAxS"
    "A3J1biJLChFBd2FpdFJlcGx5UmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRu"
    "YW1lEhAKA2tleRgDIAEoCVIDa2V5IioKEkF3YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIF"
    "cmVwbHkiZQoLTG9nc1JlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIHYXR0"
    "ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0EhYKBmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NSZXNw"
    "b25zZRIxCghzcGVlY2hlcxgBIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0CgVG"
    "YXVsdBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFIDcnVu"
    "EhIKBHdoYXQYBCABKAlSBHdoYXQSHwoLcmV0cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoLRXhp"
    "c3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIEY2FsbBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQYAyAB"
    "KAhSBm1lcmdlZCItChFSZXNjaGVkdWxlUmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kIpsB"
    "ChZOYW1lZFJlc2NoZWR1bGVSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhcKB2R1ZV9ub3cYAiABKAhS"
    "BmR1ZU5vdxIUCgVkZWxheRgDIAEoA1IFZGVsYXkSDgoCYXQYBCABKANSAmF0EhoKCHByaW9yaXR5GAUg"
    "ASgJUghwcmlvcml0eRIUCgVxdWV1ZRgGIAEoCVIFcXVldWUiFAoSUmVzY2hlZHVsZVJlc3BvbnNlImEK"
    "FEVkaXRTY2hlZHVsZXNSZXF1ZXN0EhYKBmFjdGlvbhgBIAEoCVIGYWN0aW9uEjEKBWVkaXRzGAIgAygL"
    "MhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUVkaXRSBWVkaXRzIpkCCgxTY2hlZHVsZUVkaXQSDgoCaWQY"
    "ASABKAlSAmlkEhYKBmZpZWxkcxgCIAEoDFIGZmllbGRzEhAKA3J1bhgDIAEoDFIDcnVuEjUKBnJlY29y"
    "ZBgEIAEoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSBnJlY29yZBIjCg16b25lX3Jlc29s"
    "dmVkGAUgASgIUgx6b25lUmVzb2x2ZWQSIQoMb3B0aW9uX2ZsYWdzGAYgASgNUgtvcHRpb25GbGFncxIp"
    "ChBleHBsaWNpdF9vcHRpb25zGAcgAygJUg9leHBsaWNpdE9wdGlvbnMSJQoOaGFuZGxlcl90ZW5hbnQY"
    "CCABKAlSDWhhbmRsZXJUZW5hbnQigAEKFUVkaXRTY2hlZHVsZXNSZXNwb25zZRI3CgdyZXN1bHRzGAEg"
    "AygLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlc3VsdFIHcmVzdWx0cxIuChNyZWFkX2hhbmRsZXJf"
    "dGVuYW50GAIgASgIUhFyZWFkSGFuZGxlclRlbmFudCKVAgoOU2NoZWR1bGVSZXN1bHQSGAoHb3V0Y29t"
    "ZRgBIAEoCVIHb3V0Y29tZRISCgRjb2RlGAIgASgNUgRjb2RlEhgKB21lc3NhZ2UYAyABKAlSB21lc3Nh"
    "Z2USKgoFZmF1bHQYBCABKAsyFC5lc2NhcGVtZW50LnYxLkZhdWx0UgVmYXVsdBIUCgVmaWVsZBgFIAEo"
    "CVIFZmllbGQSFAoFbW92ZWQYBiABKAhSBW1vdmVkEicKD3ByZXZpb3VzX3RlbmFudBgHIAEoCVIOcHJl"
    "dmlvdXNUZW5hbnQSOgoId2FybmluZ3MYCCADKAsyHi5lc2NhcGVtZW50LnYxLlNjaGVkdWxlV2Fybmlu"
    "Z1IId2FybmluZ3MiOQoPU2NoZWR1bGVXYXJuaW5nEhIKBGtpbmQYASABKAlSBGtpbmQSEgoEdGV4dBgC"
    "IAEoCVIEdGV4dCKvAgoUUmVhZFNjaGVkdWxlc1JlcXVlc3QSDgoCaWQYASABKAlSAmlkEhgKB3RlbmFu"
    "dHMYAiADKAlSB3RlbmFudHMSFAoFdGFza3MYAyADKAlSBXRhc2tzEhYKBnF1ZXVlcxgEIAMoCVIGcXVl"
    "dWVzEhYKBnByZWZpeBgFIAEoCVIGcHJlZml4EhIKBHRleHQYBiABKAlSBHRleHQSGwoJYnlfcGF1c2Vk"
    "GAcgASgIUghieVBhdXNlZBIWCgZwYXVzZWQYCCABKAhSBnBhdXNlZBIYCgdmYWlsaW5nGAkgASgIUgdm"
    "YWlsaW5nEhQKBWFmdGVyGAogASgJUgVhZnRlchIUCgVsaW1pdBgLIAEoDVIFbGltaXQSGAoHcmVjb3Jk"
    "cxgMIAEoCFIHcmVjb3JkcyJmChVSZWFkU2NoZWR1bGVzUmVzcG9uc2USOQoJc2NoZWR1bGVzGAEgAygL"
    "MhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUluZm9SCXNjaGVkdWxlcxISCgRtb3JlGAIgASgIUgRtb3Jl"
    "IpgCCgxTY2hlZHVsZUluZm8SDgoCaWQYASABKAlSAmlkEhgKB3ZlcnNpb24YAiABKARSB3ZlcnNpb24S"
    "EgoEdGFzaxgDIAEoCVIEdGFzaxIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSFgoGdGVuYW50GAUgASgJUgZ0"
    "ZW5hbnQSFgoGcGF1c2VkGAYgASgIUgZwYXVzZWQSGgoIZGVjbGFyZWQYByABKAhSCGRlY2xhcmVkEhIK"
    "BG5leHQYCCABKANSBG5leHQSHgoKZGVmaW5pdGlvbhgJIAEoDFIKZGVmaW5pdGlvbhIWCgZyZWNvcmQY"
    "CiABKAxSBnJlY29yZBIcCglpbmhlcml0ZWQYCyABKAxSCWluaGVyaXRlZDKtBAoHV29ya2VycxI/CgRP"
    "cGVuEhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuT3BlblJlc3BvbnNl"
    "EkAKBFdvcmsSGS5lc2NhcGVtZW50LnYxLkZyb21Xb3JrZXIaGS5lc2NhcGVtZW50LnYxLkZyb21MZWFk"
    "ZXIoATABEkUKBlJlcG9ydBIcLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVxdWVzdBodLmVzY2FwZW1lbnQu"
    "djEuUmVwb3J0UmVzcG9uc2USUQoKQ2hlY2twb2ludBIgLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJl"
    "cXVlc3QaIS5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXNwb25zZRI8CgNTYXkSGS5lc2NhcGVtZW50"
    "LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlNheVJlc3BvbnNlEj8KBFdhaXQSGi5lc2NhcGVt"
    "ZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5XYWl0UmVzcG9uc2USQgoFU3RlcHMSGy5l"
    "c2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuU3RlcHNSZXNwb25zZRJCCgVD"
    "bG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5DbG9zZVJlc3Bv"
    "bnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoLU2V0RGVmYXVsdHMSIS5lc2NhcGVtZW50LnYxLlNldERlZmF1"
    "bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXNwb25zZRJICgdEZWNsYXJlEh0u"
    "ZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlc3BvbnNl"
    "Mt0DCgRSdW5zEkgKB0VucXVldWUSHS5lc2NhcGVtZW50LnYxLkVucXVldWVSZXF1ZXN0Gh4uZXNjYXBl"
    "bWVudC52MS5FbnF1ZXVlUmVzcG9uc2USPAoDR2V0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0Ghou"
    "ZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI+CgVBd2FpdBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVz"
    "dBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPwoETGlzdBIaLmVzY2FwZW1lbnQudjEuTGlzdFJl"
    "cXVlc3QaGy5lc2NhcGVtZW50LnYxLkxpc3RSZXNwb25zZRJCCgZDYW5jZWwSGS5lc2NhcGVtZW50LnYx"
    "LlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLkNhbmNlbFJlc3BvbnNlEkUKBlNpZ25hbBIcLmVzY2Fw"
    "ZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVzcG9uc2USQQoETG9n"
    "cxIaLmVzY2FwZW1lbnQudjEuTG9nc1JlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxvZ3NSZXNwb25zZTAB"
    "MsMBCglTY2hlZHVsZXMSWgoNRWRpdFNjaGVkdWxlcxIjLmVzY2FwZW1lbnQudjEuRWRpdFNjaGVkdWxl"
    "c1JlcXVlc3QaJC5lc2NhcGVtZW50LnYxLkVkaXRTY2hlZHVsZXNSZXNwb25zZRJaCg1SZWFkU2NoZWR1"
    "bGVzEiMuZXNjYXBlbWVudC52MS5SZWFkU2NoZWR1bGVzUmVxdWVzdBokLmVzY2FwZW1lbnQudjEuUmVh"
    "ZFNjaGVkdWxlc1Jlc3BvbnNlMl8KClJ1blVwZGF0ZXMSUQoKUmVzY2hlZHVsZRIgLmVzY2FwZW1lbnQu"
    "djEuUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25zZTJpCg9O"
    "YW1lZFJ1blVwZGF0ZXMSVgoKUmVzY2hlZHVsZRIlLmVzY2FwZW1lbnQudjEuTmFtZWRSZXNjaGVkdWxl"
    "UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMrIBCgdTdHJlYW1zElQKC0Fw"
    "cGVuZEl0ZW1zEiEuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1JlcXVlc3QaIi5lc2NhcGVtZW50LnYx"
    "LkFwcGVuZEl0ZW1zUmVzcG9uc2USUQoKUmVhZFN0cmVhbRIgLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVh"
    "bVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXNwb25zZTKQAQoJUnVuTG9va3VwEj8K"
    "BEZpbmQSGi5lc2NhcGVtZW50LnYxLkZpbmRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5GaW5kUmVzcG9u"
    "c2USQgoFV2F0Y2gSGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuV2F0"
    "Y2hSZXNwb25zZTKrAQoPV29ya2Zsb3dVcGRhdGVzEkUKBlVwZGF0ZRIcLmVzY2FwZW1lbnQudjEuU2ln"
    "bmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuVXBkYXRlUmVzcG9uc2USUQoKQXdhaXRSZXBseRIgLmVz"
    "Y2FwZW1lbnQudjEuQXdhaXRSZXBseVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXNw"
    "b25zZTKhAQoFU2l0ZXMSSwoIT3BlblNpdGUSHi5lc2NhcGVtZW50LnYxLk9wZW5TaXRlUmVxdWVzdBof"
    "LmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXNwb25zZRJLCghTeW5jU2l0ZRIeLmVzY2FwZW1lbnQudjEu"
    "U3luY1NpdGVSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlc3BvbnNlMlwKClNpdGVDbGFp"
    "bXMSTgoJQ2xhaW1SdW5zEh8uZXNjYXBlbWVudC52MS5DbGFpbVJ1bnNSZXF1ZXN0GiAuZXNjYXBlbWVu"
    "dC52MS5DbGFpbVJ1bnNSZXNwb25zZTJYCglTaXRlQ2FsbHMSSwoIRXhjaGFuZ2USHi5lc2NhcGVtZW50"
    "LnYxLkV4Y2hhbmdlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuRXhjaGFuZ2VSZXNwb25zZUI7WjlnaXRo"
    "dWIuY29tL2VzY2FwZW1lbnQtZ28vc2NoZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3Rv"
    "Mw=="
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
