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
    "UgdyZWNvcmRzIqAGCgpBc3NpZ25tZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVm"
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
    "CFILc2hhcmVkVHJhY2USFgoGdGVuYW50GBsgASgJUgZ0ZW5hbnQaNwoJTWV0YUVudHJ5EhAKA2tleRgB"
    "IAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaNwoJVXNlc0VudHJ5EhAKA2tleRgBIAEo"
    "CVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEiNAoGQ2FuY2VsEioKBWVuZGVkGAEgAygLMhQu"
    "ZXNjYXBlbWVudC52MS5FbmRlZFIFZW5kZWQikgEKBFBvbmcSEgoEc2VudBgBIAEoA1IEc2VudBIbCglz"
    "ZW50X3dhbGwYAiABKANSCHNlbnRXYWxsEhAKA2dvdBgDIAEoA1IDZ290EhkKCGdvdF93YWxsGAQgASgD"
    "Ugdnb3RXYWxsEg4KAmF0GAUgASgDUgJhdBIcCgljb250ZXN0ZWQYMiABKAhSCWNvbnRlc3RlZCIJCgdS"
    "ZXRpcmVkIi8KBUxlYXNlEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZSKlAQoF"
    "RW5kZWQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEioKA3doeRgDIAEoDjIY"
    "LmVzY2FwZW1lbnQudjEuRW5kZWQuV2h5UgN3aHkiSAoDV2h5EgsKB1VOS05PV04QABIICgRMT1NUEAES"
    "DAoIQ0FOQ0VMRUQQAhINCglUSU1FRF9PVVQQAxINCglQUkVFTVBURUQQBCLkAwoGUmVwb3J0EhAKA3J1"
    "bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRI3CgdvdXRjb21lGAMgASgOMh0uZXNjYXBl"
    "bWVudC52MS5SZXBvcnQuT3V0Y29tZVIHb3V0Y29tZRIYCgdzdGFydGVkGAQgASgDUgdzdGFydGVkEhoK"
    "CGZpbmlzaGVkGAUgASgDUghmaW5pc2hlZBIWCgZyZXN1bHQYBiABKAxSBnJlc3VsdBIUCgVlcnJvchgH"
    "IAEoCVIFZXJyb3ISGgoIcGFuaWNrZWQYCCABKAhSCHBhbmlja2VkEhQKBWRlbGF5GAkgASgDUgVkZWxh"
    "eRIuChNoZWFydGJlYXRfdGltZWRfb3V0GAogASgIUhFoZWFydGJlYXRUaW1lZE91dCKyAQoHT3V0Y29t"
    "ZRILCgdVTktOT1dOEAASDQoJU1VDQ0VFREVEEAESCgoGRkFJTEVEEAISDQoJUEVSTUFORU5UEAMSDwoL"
    "UkVUUllfQUZURVIQBBILCgdTTk9PWkVEEAUSDAoIUkVMRUFTRUQQBhIPCgtJTlRFUlJVUFRFRBAHEgwK"
    "CENBTkNFTEVEEAkSDgoKVU5SRUFEQUJMRRAKEgkKBVdBSVRTEAsSCgoGTUlTRklUEA0idAoNUmVwb3J0"
    "UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEi8KB3JlcG9ydHMYAiADKAsyFS5lc2NhcGVt"
    "ZW50LnYxLlJlcG9ydFIHcmVwb3J0cxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIiQKDlJlcG9ydFJl"
    "c3BvbnNlEhIKBGxhdGUYASADKA1SBGxhdGUiaQoRQ2hlY2twb2ludFJlcXVlc3QSGAoHc2Vzc2lvbhgB"
    "IAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoEZGF0"
    "YRgEIAEoDFIEZGF0YSIUChJDaGVja3BvaW50UmVzcG9uc2UiWQoKU2F5UmVxdWVzdBIYCgdzZXNzaW9u"
    "GAEgASgEUgdzZXNzaW9uEjEKCHNwZWVjaGVzGAIgAygLMhUuZXNjYXBlbWVudC52MS5TcGVlY2hSCHNw"
    "ZWVjaGVzIo0BCgZTcGVlY2gSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhgK"
    "B2F0dGVtcHQYAyABKA1SB2F0dGVtcHQSFgoGb2Zmc2V0GAQgASgDUgZvZmZzZXQSKQoFbGluZXMYBSAD"
    "KAsyEy5lc2NhcGVtZW50LnYxLkxpbmVSBWxpbmVzInQKBExpbmUSFgoGbnVtYmVyGAEgASgDUgZudW1i"
    "ZXISEgoEdGltZRgCIAEoA1IEdGltZRIWCgZzb3VyY2UYAyABKAlSBnNvdXJjZRIUCgVsZXZlbBgEIAEo"
    "EVIFbGV2ZWwSEgoEdGV4dBgFIAEoCVIEdGV4dCINCgtTYXlSZXNwb25zZSJ5CgtXYWl0UmVxdWVzdBIY"
    "CgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMgASgEUgVm"
    "ZW5jZRIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSEgoEYmFjaxgFIAEoCFIEYmFjayIkCgxXYWl0UmVzcG9u"
    "c2USFAoFYWdhaW4YASABKAhSBWFnYWluIsQCCgxTdGVwc1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIH"
    "c2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoDYWRkGAQgASgM"
    "SABSA2FkZBISCgNnZXQYBSABKAxIAFIDZ2V0EhYKBWF3YWl0GAYgASgMSABSBWF3YWl0EhgKBmNhbmNl"
    "bBgHIAEoDEgAUgZjYW5jZWwSFAoEbGl2ZRgIIAEoDUgAUgRsaXZlEhYKBWxldmVsGBQgASgISABSBWxl"
    "dmVsEi0KEWJyb2FkY2FzdF90YXJnZXRzGBUgASgISABSEGJyb2FkY2FzdFRhcmdldHMSHgoJaW5oZXJp"
    "dGVkGBYgASgJSABSCWluaGVyaXRlZBIUCgRwYWdlGBcgASgMSABSBHBhZ2VCBQoDYXNrIvYBCg1TdGVw"
    "c1Jlc3BvbnNlEhYKBnJlY29yZBgBIAEoDFIGcmVjb3JkEhYKBm1pc3NlZBgCIAEoCFIGbWlzc2VkEhIK"
    "BGxpdmUYAyADKAxSBGxpdmUSEgoEbGFzdBgEIAEoDVIEbGFzdBIUCgVsZXZlbBgUIAEoDVIFbGV2ZWwS"
    "KwoRYnJvYWRjYXN0X3RhcmdldHMYFSABKAxSEGJyb2FkY2FzdFRhcmdldHMSGAoHc2V0dGxlZBgWIAMo"
    "DFIHc2V0dGxlZBIcCgl1bnNldHRsZWQYFyADKAxSCXVuc2V0dGxlZBISCgRuZXh0GBggASgMUgRuZXh0"
    "IigKDENsb3NlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uIg8KDUNsb3NlUmVzcG9uc2Ui"
    "mgEKDkVucXVldWVSZXF1ZXN0EhQKBWNhbGxzGAEgASgMUgVjYWxscxIgCgt0cmFjZXBhcmVudBgCIAEo"
    "CVILdHJhY2VwYXJlbnQSKwoEcnVucxgDIAMoCzIXLmVzY2FwZW1lbnQudjEuTmFtZWRSdW5SBHJ1bnMS"
    "IwoNdHJhY2VfY29udGV4dBgeIAEoCVIMdHJhY2VDb250ZXh0IpwBCghOYW1lZFJ1bhIOCgJpZBgBIAEo"
    "DFICaWQSEgoEdGFzaxgCIAEoCVIEdGFzaxIUCgVpbnB1dBgDIAEoDFIFaW5wdXQSGAoHb3B0aW9ucxgE"
    "IAEoCVIHb3B0aW9ucxIUCgVkZWxheRgFIAEoA1IFZGVsYXkSDgoCYXQYBiABKANSAmF0EhYKBnVuaXF1"
    "ZRgHIAEoCVIGdW5pcXVlIl0KD0VucXVldWVSZXNwb25zZRI2CghleGlzdGluZxgBIAMoCzIaLmVzY2Fw"
    "ZW1lbnQudjEuRXhpc3RpbmdSdW5SCGV4aXN0aW5nEhIKBHJ1bnMYAiADKAxSBHJ1bnMiWQoKUnVuUmVx"
    "dWVzdBIQCgNydW4YASABKAxSA3J1bhIWCgZ3YWl0ZXIYAiABKAxSBndhaXRlchIhCgx3YWl0ZXJfZmVu"
    "Y2UYAyABKARSC3dhaXRlckZlbmNlIh8KC1J1blJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKC0Zp"
    "bmRSZXF1ZXN0EhIKBHRhc2sYASABKAlSBHRhc2sSEAoDa2V5GAIgASgJUgNrZXkSFgoGdGVuYW50GAMg"
    "ASgJUgZ0ZW5hbnQiIAoMRmluZFJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIkgKDFdhdGNoUmVxdWVz"
    "dBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDc2VxGAMgASgEUgNzZXEi"
    "egoNV2F0Y2hSZXNwb25zZRIvCgRuZXh0GAEgASgLMhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVlc3RS"
    "BG5leHQSHAoJcHVibGlzaGVyGAIgASgMUglwdWJsaXNoZXISGgoIZmluaXNoZWQYAyABKAhSCGZpbmlz"
    "aGVkIiUKC0xpc3RSZXF1ZXN0EhYKBmZpbHRlchgBIAEoDFIGZmlsdGVyIjYKDExpc3RSZXNwb25zZRIS"
    "CgRydW5zGAEgAygMUgRydW5zEhIKBG1vcmUYAiABKAhSBG1vcmUiEAoOQ2FuY2VsUmVzcG9uc2UihgEK"
    "DVNpZ25hbFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIUCgV2YWx1"
    "ZRgDIAEoDFIFdmFsdWUSOQoIZXh0ZW5kZWQYFCABKAsyHS5lc2NhcGVtZW50LnYxLkV4dGVuZGVkU2ln"
    "bmFsUghleHRlbmRlZCJkCg5FeHRlbmRlZFNpZ25hbBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tleRgC"
    "IAEoCVIDa2V5EhQKBXN0YXJ0GAMgASgMUgVzdGFydBIWCgZzZW5kZXIYBCABKAxSBnNlbmRlciI4Cg5T"
    "aWduYWxSZXNwb25zZRIQCgNydW4YFCABKAxSA3J1bhIUCgVhZ2FpbhgVIAEoCFIFYWdhaW4iIgoOVXBk"
    "YXRlUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoRQXdhaXRSZXBseVJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIQCgNrZXkYAyABKAlSA2tleSIqChJBd2FpdFJlcGx5"
    "UmVzcG9uc2USFAoFcmVwbHkYASABKAxSBXJlcGx5ImUKC0xvZ3NSZXF1ZXN0EhAKA3J1bhgBIAEoDFID"
    "cnVuEhgKB2F0dGVtcHQYAiABKA1SB2F0dGVtcHQSEgoEbGFzdBgDIAEoDVIEbGFzdBIWCgZmb2xsb3cY"
    "BCABKAhSBmZvbGxvdyJBCgxMb2dzUmVzcG9uc2USMQoIc3BlZWNoZXMYASADKAsyFS5lc2NhcGVtZW50"
    "LnYxLlNwZWVjaFIIc3BlZWNoZXMidAoFRmF1bHQSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiAB"
    "KAlSA2tleRIQCgNydW4YAyABKAxSA3J1bhISCgR3aGF0GAQgASgJUgR3aGF0Eh8KC3JldHJ5X2FmdGVy"
    "GAUgASgDUgpyZXRyeUFmdGVyIksKC0V4aXN0aW5nUnVuEhIKBGNhbGwYASABKA1SBGNhbGwSEAoDcnVu"
    "GAIgASgMUgNydW4SFgoGbWVyZ2VkGAMgASgIUgZtZXJnZWQiLQoRUmVzY2hlZHVsZVJlcXVlc3QSGAoH"
    "Y29tbWFuZBgBIAEoDFIHY29tbWFuZCKbAQoWTmFtZWRSZXNjaGVkdWxlUmVxdWVzdBIQCgNydW4YASAB"
    "KAxSA3J1bhIXCgdkdWVfbm93GAIgASgIUgZkdWVOb3cSFAoFZGVsYXkYAyABKANSBWRlbGF5Eg4KAmF0"
    "GAQgASgDUgJhdBIaCghwcmlvcml0eRgFIAEoCVIIcHJpb3JpdHkSFAoFcXVldWUYBiABKAlSBXF1ZXVl"
    "IhQKElJlc2NoZWR1bGVSZXNwb25zZSJhChRFZGl0U2NoZWR1bGVzUmVxdWVzdBIWCgZhY3Rpb24YASAB"
    "KAlSBmFjdGlvbhIxCgVlZGl0cxgCIAMoCzIbLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVFZGl0UgVlZGl0"
    "cyKZAgoMU2NoZWR1bGVFZGl0Eg4KAmlkGAEgASgJUgJpZBIWCgZmaWVsZHMYAiABKAxSBmZpZWxkcxIQ"
    "CgNydW4YAyABKAxSA3J1bhI1CgZyZWNvcmQYBCABKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVj"
    "b3JkUgZyZWNvcmQSIwoNem9uZV9yZXNvbHZlZBgFIAEoCFIMem9uZVJlc29sdmVkEiEKDG9wdGlvbl9m"
    "bGFncxgGIAEoDVILb3B0aW9uRmxhZ3MSKQoQZXhwbGljaXRfb3B0aW9ucxgHIAMoCVIPZXhwbGljaXRP"
    "cHRpb25zEiUKDmhhbmRsZXJfdGVuYW50GAggASgJUg1oYW5kbGVyVGVuYW50IoABChVFZGl0U2NoZWR1"
    "bGVzUmVzcG9uc2USNwoHcmVzdWx0cxgBIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZXN1bHRS"
    "B3Jlc3VsdHMSLgoTcmVhZF9oYW5kbGVyX3RlbmFudBgCIAEoCFIRcmVhZEhhbmRsZXJUZW5hbnQilQIK"
    "DlNjaGVkdWxlUmVzdWx0EhgKB291dGNvbWUYASABKAlSB291dGNvbWUSEgoEY29kZRgCIAEoDVIEY29k"
    "ZRIYCgdtZXNzYWdlGAMgASgJUgdtZXNzYWdlEioKBWZhdWx0GAQgASgLMhQuZXNjYXBlbWVudC52MS5G"
    "YXVsdFIFZmF1bHQSFAoFZmllbGQYBSABKAlSBWZpZWxkEhQKBW1vdmVkGAYgASgIUgVtb3ZlZBInCg9w"
    "cmV2aW91c190ZW5hbnQYByABKAlSDnByZXZpb3VzVGVuYW50EjoKCHdhcm5pbmdzGAggAygLMh4uZXNj"
    "YXBlbWVudC52MS5TY2hlZHVsZVdhcm5pbmdSCHdhcm5pbmdzIjkKD1NjaGVkdWxlV2FybmluZxISCgRr"
    "aW5kGAEgASgJUgRraW5kEhIKBHRleHQYAiABKAlSBHRleHQirwIKFFJlYWRTY2hlZHVsZXNSZXF1ZXN0"
    "Eg4KAmlkGAEgASgJUgJpZBIYCgd0ZW5hbnRzGAIgAygJUgd0ZW5hbnRzEhQKBXRhc2tzGAMgAygJUgV0"
    "YXNrcxIWCgZxdWV1ZXMYBCADKAlSBnF1ZXVlcxIWCgZwcmVmaXgYBSABKAlSBnByZWZpeBISCgR0ZXh0"
    "GAYgASgJUgR0ZXh0EhsKCWJ5X3BhdXNlZBgHIAEoCFIIYnlQYXVzZWQSFgoGcGF1c2VkGAggASgIUgZw"
    "YXVzZWQSGAoHZmFpbGluZxgJIAEoCFIHZmFpbGluZxIUCgVhZnRlchgKIAEoCVIFYWZ0ZXISFAoFbGlt"
    "aXQYCyABKA1SBWxpbWl0EhgKB3JlY29yZHMYDCABKAhSB3JlY29yZHMiZgoVUmVhZFNjaGVkdWxlc1Jl"
    "c3BvbnNlEjkKCXNjaGVkdWxlcxgBIAMoCzIbLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVJbmZvUglzY2hl"
    "ZHVsZXMSEgoEbW9yZRgCIAEoCFIEbW9yZSKYAgoMU2NoZWR1bGVJbmZvEg4KAmlkGAEgASgJUgJpZBIY"
    "Cgd2ZXJzaW9uGAIgASgEUgd2ZXJzaW9uEhIKBHRhc2sYAyABKAlSBHRhc2sSFAoFcXVldWUYBCABKAlS"
    "BXF1ZXVlEhYKBnRlbmFudBgFIAEoCVIGdGVuYW50EhYKBnBhdXNlZBgGIAEoCFIGcGF1c2VkEhoKCGRl"
    "Y2xhcmVkGAcgASgIUghkZWNsYXJlZBISCgRuZXh0GAggASgDUgRuZXh0Eh4KCmRlZmluaXRpb24YCSAB"
    "KAxSCmRlZmluaXRpb24SFgoGcmVjb3JkGAogASgMUgZyZWNvcmQSHAoJaW5oZXJpdGVkGAsgASgMUglp"
    "bmhlcml0ZWQyrQQKB1dvcmtlcnMSPwoET3BlbhIaLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3QaGy5l"
    "c2NhcGVtZW50LnYxLk9wZW5SZXNwb25zZRJACgRXb3JrEhkuZXNjYXBlbWVudC52MS5Gcm9tV29ya2Vy"
    "GhkuZXNjYXBlbWVudC52MS5Gcm9tTGVhZGVyKAEwARJFCgZSZXBvcnQSHC5lc2NhcGVtZW50LnYxLlJl"
    "cG9ydFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlJlcG9ydFJlc3BvbnNlElEKCkNoZWNrcG9pbnQSIC5l"
    "c2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVz"
    "cG9uc2USPAoDU2F5EhkuZXNjYXBlbWVudC52MS5TYXlSZXF1ZXN0GhouZXNjYXBlbWVudC52MS5TYXlS"
    "ZXNwb25zZRI/CgRXYWl0EhouZXNjYXBlbWVudC52MS5XYWl0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEu"
    "V2FpdFJlc3BvbnNlEkIKBVN0ZXBzEhsuZXNjYXBlbWVudC52MS5TdGVwc1JlcXVlc3QaHC5lc2NhcGVt"
    "ZW50LnYxLlN0ZXBzUmVzcG9uc2USQgoFQ2xvc2USGy5lc2NhcGVtZW50LnYxLkNsb3NlUmVxdWVzdBoc"
    "LmVzY2FwZW1lbnQudjEuQ2xvc2VSZXNwb25zZTKuAQoMRGVjbGFyYXRpb25zElQKC1NldERlZmF1bHRz"
    "EiEuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QaIi5lc2NhcGVtZW50LnYxLlNldERlZmF1"
    "bHRzUmVzcG9uc2USSAoHRGVjbGFyZRIdLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3QaHi5lc2Nh"
    "cGVtZW50LnYxLkRlY2xhcmVSZXNwb25zZTLdAwoEUnVucxJICgdFbnF1ZXVlEh0uZXNjYXBlbWVudC52"
    "MS5FbnF1ZXVlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJlc3BvbnNlEjwKA0dldBIZLmVz"
    "Y2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPgoFQXdhaXQS"
    "GS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj8KBExp"
    "c3QSGi5lc2NhcGVtZW50LnYxLkxpc3RSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5MaXN0UmVzcG9uc2US"
    "QgoGQ2FuY2VsEhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5DYW5jZWxS"
    "ZXNwb25zZRJFCgZTaWduYWwSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50"
    "LnYxLlNpZ25hbFJlc3BvbnNlEkEKBExvZ3MSGi5lc2NhcGVtZW50LnYxLkxvZ3NSZXF1ZXN0GhsuZXNj"
    "YXBlbWVudC52MS5Mb2dzUmVzcG9uc2UwATLDAQoJU2NoZWR1bGVzEloKDUVkaXRTY2hlZHVsZXMSIy5l"
    "c2NhcGVtZW50LnYxLkVkaXRTY2hlZHVsZXNSZXF1ZXN0GiQuZXNjYXBlbWVudC52MS5FZGl0U2NoZWR1"
    "bGVzUmVzcG9uc2USWgoNUmVhZFNjaGVkdWxlcxIjLmVzY2FwZW1lbnQudjEuUmVhZFNjaGVkdWxlc1Jl"
    "cXVlc3QaJC5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVsZXNSZXNwb25zZTJfCgpSdW5VcGRhdGVzElEK"
    "ClJlc2NoZWR1bGUSIC5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXF1ZXN0GiEuZXNjYXBlbWVudC52"
    "MS5SZXNjaGVkdWxlUmVzcG9uc2UyaQoPTmFtZWRSdW5VcGRhdGVzElYKClJlc2NoZWR1bGUSJS5lc2Nh"
    "cGVtZW50LnYxLk5hbWVkUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVS"
    "ZXNwb25zZTKyAQoHU3RyZWFtcxJUCgtBcHBlbmRJdGVtcxIhLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRl"
    "bXNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1Jlc3BvbnNlElEKClJlYWRTdHJlYW0S"
    "IC5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFt"
    "UmVzcG9uc2UykAEKCVJ1bkxvb2t1cBI/CgRGaW5kEhouZXNjYXBlbWVudC52MS5GaW5kUmVxdWVzdBob"
    "LmVzY2FwZW1lbnQudjEuRmluZFJlc3BvbnNlEkIKBVdhdGNoEhsuZXNjYXBlbWVudC52MS5XYXRjaFJl"
    "cXVlc3QaHC5lc2NhcGVtZW50LnYxLldhdGNoUmVzcG9uc2UyqwEKD1dvcmtmbG93VXBkYXRlcxJFCgZV"
    "cGRhdGUSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlVwZGF0ZVJl"
    "c3BvbnNlElEKCkF3YWl0UmVwbHkSIC5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXF1ZXN0GiEuZXNj"
    "YXBlbWVudC52MS5Bd2FpdFJlcGx5UmVzcG9uc2UyoQEKBVNpdGVzEksKCE9wZW5TaXRlEh4uZXNjYXBl"
    "bWVudC52MS5PcGVuU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLk9wZW5TaXRlUmVzcG9uc2USSwoI"
    "U3luY1NpdGUSHi5lc2NhcGVtZW50LnYxLlN5bmNTaXRlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuU3lu"
    "Y1NpdGVSZXNwb25zZTJcCgpTaXRlQ2xhaW1zEk4KCUNsYWltUnVucxIfLmVzY2FwZW1lbnQudjEuQ2xh"
    "aW1SdW5zUmVxdWVzdBogLmVzY2FwZW1lbnQudjEuQ2xhaW1SdW5zUmVzcG9uc2UyWAoJU2l0ZUNhbGxz"
    "EksKCEV4Y2hhbmdlEh4uZXNjYXBlbWVudC52MS5FeGNoYW5nZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYx"
    "LkV4Y2hhbmdlUmVzcG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVtZW50LWdvL3NjaGVkdWxlci93b3Jr"
    "ZXIvcmVtb3RlL3JlbW90ZXBiYgZwcm90bzM="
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
