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
    "UgdyZWNvcmRzIogGCgpBc3NpZ25tZW50EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVm"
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
    "CFILc2hhcmVkVHJhY2UaNwoJTWV0YUVudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJ"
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
    "ChJSZXNjaGVkdWxlUmVzcG9uc2UiYQoURWRpdFNjaGVkdWxlc1JlcXVlc3QSFgoGYWN0aW9uGAEgASgJ"
    "UgZhY3Rpb24SMQoFZWRpdHMYAiADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRWRpdFIFZWRpdHMi"
    "8gEKDFNjaGVkdWxlRWRpdBIOCgJpZBgBIAEoCVICaWQSFgoGZmllbGRzGAIgASgMUgZmaWVsZHMSEAoD"
    "cnVuGAMgASgMUgNydW4SNQoGcmVjb3JkGAQgASgLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29y"
    "ZFIGcmVjb3JkEiMKDXpvbmVfcmVzb2x2ZWQYBSABKAhSDHpvbmVSZXNvbHZlZBIhCgxvcHRpb25fZmxh"
    "Z3MYBiABKA1SC29wdGlvbkZsYWdzEikKEGV4cGxpY2l0X29wdGlvbnMYByADKAlSD2V4cGxpY2l0T3B0"
    "aW9ucyJQChVFZGl0U2NoZWR1bGVzUmVzcG9uc2USNwoHcmVzdWx0cxgBIAMoCzIdLmVzY2FwZW1lbnQu"
    "djEuU2NoZWR1bGVSZXN1bHRSB3Jlc3VsdHMi2QEKDlNjaGVkdWxlUmVzdWx0EhgKB291dGNvbWUYASAB"
    "KAlSB291dGNvbWUSEgoEY29kZRgCIAEoDVIEY29kZRIYCgdtZXNzYWdlGAMgASgJUgdtZXNzYWdlEioK"
    "BWZhdWx0GAQgASgLMhQuZXNjYXBlbWVudC52MS5GYXVsdFIFZmF1bHQSFAoFZmllbGQYBSABKAlSBWZp"
    "ZWxkEhQKBW1vdmVkGAYgASgIUgVtb3ZlZBInCg9wcmV2aW91c190ZW5hbnQYByABKAlSDnByZXZpb3Vz"
    "VGVuYW50Iq8CChRSZWFkU2NoZWR1bGVzUmVxdWVzdBIOCgJpZBgBIAEoCVICaWQSGAoHdGVuYW50cxgC"
    "IAMoCVIHdGVuYW50cxIUCgV0YXNrcxgDIAMoCVIFdGFza3MSFgoGcXVldWVzGAQgAygJUgZxdWV1ZXMS"
    "FgoGcHJlZml4GAUgASgJUgZwcmVmaXgSEgoEdGV4dBgGIAEoCVIEdGV4dBIbCglieV9wYXVzZWQYByAB"
    "KAhSCGJ5UGF1c2VkEhYKBnBhdXNlZBgIIAEoCFIGcGF1c2VkEhgKB2ZhaWxpbmcYCSABKAhSB2ZhaWxp"
    "bmcSFAoFYWZ0ZXIYCiABKAlSBWFmdGVyEhQKBWxpbWl0GAsgASgNUgVsaW1pdBIYCgdyZWNvcmRzGAwg"
    "ASgIUgdyZWNvcmRzImYKFVJlYWRTY2hlZHVsZXNSZXNwb25zZRI5CglzY2hlZHVsZXMYASADKAsyGy5l"
    "c2NhcGVtZW50LnYxLlNjaGVkdWxlSW5mb1IJc2NoZWR1bGVzEhIKBG1vcmUYAiABKAhSBG1vcmUimAIK"
    "DFNjaGVkdWxlSW5mbxIOCgJpZBgBIAEoCVICaWQSGAoHdmVyc2lvbhgCIAEoBFIHdmVyc2lvbhISCgR0"
    "YXNrGAMgASgJUgR0YXNrEhQKBXF1ZXVlGAQgASgJUgVxdWV1ZRIWCgZ0ZW5hbnQYBSABKAlSBnRlbmFu"
    "dBIWCgZwYXVzZWQYBiABKAhSBnBhdXNlZBIaCghkZWNsYXJlZBgHIAEoCFIIZGVjbGFyZWQSEgoEbmV4"
    "dBgIIAEoA1IEbmV4dBIeCgpkZWZpbml0aW9uGAkgASgMUgpkZWZpbml0aW9uEhYKBnJlY29yZBgKIAEo"
    "DFIGcmVjb3JkEhwKCWluaGVyaXRlZBgLIAEoDFIJaW5oZXJpdGVkMq0ECgdXb3JrZXJzEj8KBE9wZW4S"
    "Gi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5PcGVuUmVzcG9uc2USQAoE"
    "V29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdvcmtlchoZLmVzY2FwZW1lbnQudjEuRnJvbUxlYWRlcigB"
    "MAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52MS5SZXBvcnRSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5S"
    "ZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50EiAuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVxdWVz"
    "dBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2ludFJlc3BvbnNlEjwKA1NheRIZLmVzY2FwZW1lbnQudjEu"
    "U2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuU2F5UmVzcG9uc2USPwoEV2FpdBIaLmVzY2FwZW1lbnQu"
    "djEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLldhaXRSZXNwb25zZRJCCgVTdGVwcxIbLmVzY2Fw"
    "ZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5TdGVwc1Jlc3BvbnNlEkIKBUNsb3Nl"
    "EhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLkNsb3NlUmVzcG9uc2Uy"
    "rgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZhdWx0cxIhLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNS"
    "ZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1Jlc3BvbnNlEkgKB0RlY2xhcmUSHS5lc2Nh"
    "cGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVzcG9uc2Uy3QMK"
    "BFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJlcXVlc3QaHi5lc2NhcGVtZW50"
    "LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2Nh"
    "cGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3YWl0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0Ghou"
    "ZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/CgRMaXN0EhouZXNjYXBlbWVudC52MS5MaXN0UmVxdWVz"
    "dBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3BvbnNlEkIKBkNhbmNlbBIZLmVzY2FwZW1lbnQudjEuUnVu"
    "UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2FuY2VsUmVzcG9uc2USRQoGU2lnbmFsEhwuZXNjYXBlbWVu"
    "dC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5TaWduYWxSZXNwb25zZRJBCgRMb2dzEhou"
    "ZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTG9nc1Jlc3BvbnNlMAEywwEK"
    "CVNjaGVkdWxlcxJaCg1FZGl0U2NoZWR1bGVzEiMuZXNjYXBlbWVudC52MS5FZGl0U2NoZWR1bGVzUmVx"
    "dWVzdBokLmVzY2FwZW1lbnQudjEuRWRpdFNjaGVkdWxlc1Jlc3BvbnNlEloKDVJlYWRTY2hlZHVsZXMS"
    "Iy5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVsZXNSZXF1ZXN0GiQuZXNjYXBlbWVudC52MS5SZWFkU2No"
    "ZWR1bGVzUmVzcG9uc2UyXwoKUnVuVXBkYXRlcxJRCgpSZXNjaGVkdWxlEiAuZXNjYXBlbWVudC52MS5S"
    "ZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMrIBCgdTdHJl"
    "YW1zElQKC0FwcGVuZEl0ZW1zEiEuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1JlcXVlc3QaIi5lc2Nh"
    "cGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVzcG9uc2USUQoKUmVhZFN0cmVhbRIgLmVzY2FwZW1lbnQudjEu"
    "UmVhZFN0cmVhbVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXNwb25zZTKQAQoJUnVu"
    "TG9va3VwEj8KBEZpbmQSGi5lc2NhcGVtZW50LnYxLkZpbmRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5G"
    "aW5kUmVzcG9uc2USQgoFV2F0Y2gSGy5lc2NhcGVtZW50LnYxLldhdGNoUmVxdWVzdBocLmVzY2FwZW1l"
    "bnQudjEuV2F0Y2hSZXNwb25zZTKrAQoPV29ya2Zsb3dVcGRhdGVzEkUKBlVwZGF0ZRIcLmVzY2FwZW1l"
    "bnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuVXBkYXRlUmVzcG9uc2USUQoKQXdhaXRS"
    "ZXBseRIgLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkF3YWl0"
    "UmVwbHlSZXNwb25zZTKhAQoFU2l0ZXMSSwoIT3BlblNpdGUSHi5lc2NhcGVtZW50LnYxLk9wZW5TaXRl"
    "UmVxdWVzdBofLmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXNwb25zZRJLCghTeW5jU2l0ZRIeLmVzY2Fw"
    "ZW1lbnQudjEuU3luY1NpdGVSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlc3BvbnNlMlwK"
    "ClNpdGVDbGFpbXMSTgoJQ2xhaW1SdW5zEh8uZXNjYXBlbWVudC52MS5DbGFpbVJ1bnNSZXF1ZXN0GiAu"
    "ZXNjYXBlbWVudC52MS5DbGFpbVJ1bnNSZXNwb25zZTJYCglTaXRlQ2FsbHMSSwoIRXhjaGFuZ2USHi5l"
    "c2NhcGVtZW50LnYxLkV4Y2hhbmdlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuRXhjaGFuZ2VSZXNwb25z"
    "ZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQtZ28vc2NoZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3Rl"
    "cGJiBnByb3RvMw=="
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
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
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
