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
    "bhIYCgdjcmVhdGVkGAIgASgDUgdjcmVhdGVkEhgKB3JldHJpZXMYAyABKA1SB3JldHJpZXMiowEKD1N5"
    "bmNTaXRlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiABKAlSB2Ns"
    "dXN0ZXISFgoGc3RhdHVzGAMgASgMUgZzdGF0dXMSIQoMY2xvY2tfb2Zmc2V0GAQgASgDUgtjbG9ja09m"
    "ZnNldBIhCgxmaWxlX3ZlcnNpb24YBSABKAlSC2ZpbGVWZXJzaW9uIssBChBTeW5jU2l0ZVJlc3BvbnNl"
    "EhYKBnJlc2VuZBgBIAEoCFIGcmVzZW5kEhsKCWZpbGVfbmFtZRgCIAEoCVIIZmlsZU5hbWUSIQoMZmls"
    "ZV92ZXJzaW9uGAMgASgJUgtmaWxlVmVyc2lvbhIbCglmaWxlX2RhdGEYBCABKAxSCGZpbGVEYXRhEh0K"
    "CmZpbGVfZXJyb3IYBSABKAlSCWZpbGVFcnJvchIjCg1wb2xsX2ludGVydmFsGAYgASgDUgxwb2xsSW50"
    "ZXJ2YWwiqwEKD09wZW5TaXRlUmVxdWVzdBIyCgZ3b3JrZXIYASABKAsyGi5lc2NhcGVtZW50LnYxLk9w"
    "ZW5SZXF1ZXN0UgZ3b3JrZXISGAoHY2x1c3RlchgCIAEoCVIHY2x1c3RlchIUCgVlcG9jaBgDIAEoBFIF"
    "ZXBvY2gSGgoIYXR0YWNoZWQYBCABKAhSCGF0dGFjaGVkEhgKB3JlZnVzZWQYBSABKAhSB3JlZnVzZWQi"
    "YAoQT3BlblNpdGVSZXNwb25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhgKB2NsdXN0ZXIYAiAB"
    "KAlSB2NsdXN0ZXISGAoHcmVmdXNhbBgDIAEoCVIHcmVmdXNhbCL8BQoLT3BlblJlcXVlc3QSEgoEbmFt"
    "ZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMoCVIFdGFza3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgK"
    "B3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoEbGFzdBgFIAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEo"
    "A1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNhcHASHgoKZ2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlv"
    "bhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIUCgVsZXZlbBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsg"
    "AygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5MYWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291"
    "cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291"
    "cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MSRAoIZGVmYXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYx"
    "Lk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEo"
    "DFIOZGVmYXVsdFJlY29yZHMSPwoNcHJldmlvdXNfZXhpdBgoIAEoCzIaLmVzY2FwZW1lbnQudjEuUHJv"
    "Y2Vzc0V4aXRSDHByZXZpb3VzRXhpdBo5CgtMYWJlbHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2"
    "YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjwKDlJlc291cmNlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQK"
    "BXZhbHVlGAIgASgNUgV2YWx1ZToCOAEaOwoNRGVmYXVsdHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIU"
    "CgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIvEBCgtQcm9jZXNzRXhpdBIYCgdjbHVzdGVyGAEgASgJUgdj"
    "bHVzdGVyEhgKB3Nlc3Npb24YAiABKARSB3Nlc3Npb24SFAoFY2F1c2UYAyABKA1SBWNhdXNlEhQKBWxp"
    "dmVkGAQgASgDUgVsaXZlZBIYCgdzdW1tYXJ5GAUgASgJUgdzdW1tYXJ5EhYKBnJlcG9ydBgGIAEoCVIG"
    "cmVwb3J0EhIKBHRhc2sYByABKAlSBHRhc2sSFAoFcXVldWUYCCABKAlSBXF1ZXVlEhAKA3J1bhgJIAEo"
    "DFIDcnVuEhQKBWZlbmNlGAogASgEUgVmZW5jZSKMAQoMT3BlblJlc3BvbnNlEhgKB3Nlc3Npb24YASAB"
    "KARSB3Nlc3Npb24SHwoLbWF4X3BheWxvYWQYAiABKA1SCm1heFBheWxvYWQSGAoHY2x1c3RlchgDIAEo"
    "CVIHY2x1c3RlchInCg9kZWZhdWx0c19zdG9yZWQYHiABKAhSDmRlZmF1bHRzU3RvcmVkIuEBChJTZXRE"
    "ZWZhdWx0c1JlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhJLCghkZWZhdWx0cxgCIAMoCzIv"
    "LmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1bHRzEicK"
    "D2RlZmF1bHRfcmVjb3JkcxgDIAEoDFIOZGVmYXVsdFJlY29yZHMaOwoNRGVmYXVsdHNFbnRyeRIQCgNr"
    "ZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIhUKE1NldERlZmF1bHRzUmVzcG9u"
    "c2Ui3AIKDkRlY2xhcmVSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SMQoFZmlsZXMYAiAD"
    "KAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlRmlsZVIFZmlsZXMSOwoJc2NoZWR1bGVzGAMgAygLMh0u"
    "ZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29yZFIJc2NoZWR1bGVzEkEKBnF1ZXVlcxgEIAMoCzIpLmVz"
    "Y2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3QuUXVldWVzRW50cnlSBnF1ZXVlcxIUCgVwcnVuZRgFIAEo"
    "CFIFcHJ1bmUSEgoEem9uZRgGIAEoCVIEem9uZRIYCgdjbHVzdGVyGAcgASgJUgdjbHVzdGVyGjkKC1F1"
    "ZXVlc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEiNgoMU2No"
    "ZWR1bGVGaWxlEhIKBG5hbWUYASABKAlSBG5hbWUSEgoEZGF0YRgCIAEoDFIEZGF0YSJDCg5TY2hlZHVs"
    "ZVJlY29yZBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kEhcKB2J5X25hbWUYAiABKA1SBmJ5TmFtZSJH"
    "Cg9EZWNsYXJlUmVzcG9uc2USGgoId2FybmluZ3MYASADKAlSCHdhcm5pbmdzEhgKB3BlbmRpbmcYAiAB"
    "KAlSB3BlbmRpbmci0wEKCkZyb21Xb3JrZXISLwoGYXR0YWNoGAEgASgLMhUuZXNjYXBlbWVudC52MS5B"
    "dHRhY2hIAFIGYXR0YWNoEi8KBmNyZWRpdBgCIAEoCzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0SABSBmNy"
    "ZWRpdBIpCgRwaW5nGAMgASgLMhMuZXNjYXBlbWVudC52MS5QaW5nSABSBHBpbmcSLwoGcmV0aXJlGAQg"
    "ASgLMhUuZXNjYXBlbWVudC52MS5SZXRpcmVIAFIGcmV0aXJlQgcKBWZyYW1lIrADCgpGcm9tTGVhZGVy"
    "EjUKCGF0dGFjaGVkGAEgASgLMhcuZXNjYXBlbWVudC52MS5BdHRhY2hlZEgAUghhdHRhY2hlZBIyCgdy"
    "ZWZ1c2VkGAIgASgLMhYuZXNjYXBlbWVudC52MS5SZWZ1c2VkSABSB3JlZnVzZWQSLwoGYXNzaWduGAMg"
    "ASgLMhUuZXNjYXBlbWVudC52MS5Bc3NpZ25IAFIGYXNzaWduEi8KBmNhbmNlbBgEIAEoCzIVLmVzY2Fw"
    "ZW1lbnQudjEuQ2FuY2VsSABSBmNhbmNlbBIpCgRwb25nGAUgASgLMhMuZXNjYXBlbWVudC52MS5Qb25n"
    "SABSBHBvbmcSMgoHcmV0aXJlZBgGIAEoCzIWLmVzY2FwZW1lbnQudjEuUmV0aXJlZEgAUgdyZXRpcmVk"
    "EjUKCGZyYWdtZW50GBQgASgLMhcuZXNjYXBlbWVudC52MS5GcmFnbWVudEgAUghmcmFnbWVudBI2Cglz"
    "aXRlX2NhbGwYMiABKAsyFy5lc2NhcGVtZW50LnYxLlNpdGVDYWxsSABSCHNpdGVDYWxsQgcKBWZyYW1l"
    "IjIKCEZyYWdtZW50EhIKBGRhdGEYASABKAxSBGRhdGESEgoEbGFzdBgCIAEoCFIEbGFzdCKDAwoGQXR0"
    "YWNoEhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEgoEdGVybRgCIAEoBFIEdGVybRItCgZjcmVkaXQY"
    "AyABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdFIGY3JlZGl0EigKBGhlbGQYBCADKAsyFC5lc2NhcGVt"
    "ZW50LnYxLkxlYXNlUgRoZWxkEhgKB3JlY29yZHMYBSABKAhSB3JlY29yZHMSGAoHY2x1c3RlchgGIAEo"
    "CVIHY2x1c3RlchIcCglmcmFnbWVudHMYFCABKAhSCWZyYWdtZW50cxItChJoZWFydGJlYXRfdGltZW91"
    "dHMYKCABKAhSEWhlYXJ0YmVhdFRpbWVvdXRzEj4KG2Fzc2lnbmVkX2hlYXJ0YmVhdF90aW1lb3V0cxgp"
    "IAEoCFIZYXNzaWduZWRIZWFydGJlYXRUaW1lb3V0cxISCgRzaXRlGDIgASgIUgRzaXRlEh0KCnNpdGVf"
    "Y2FsbHMYMyABKAhSCXNpdGVDYWxscyJMCgZDcmVkaXQSEAoDYW55GAEgASgNUgNhbnkSGgoIY3JpdGlj"
    "YWwYAiABKA1SCGNyaXRpY2FsEhQKBXNsb3RzGAMgASgNUgVzbG90cyKTAgoEUGluZxISCgRzZW50GAEg"
    "ASgDUgRzZW50EhIKBHdhbGwYAiABKANSBHdhbGwSJwoEc2FpZBgDIAMoCzITLmVzY2FwZW1lbnQudjEu"
    "U2FpZFIEc2FpZBIUCgVwYXVzZRgEIAEoA1IFcGF1c2USFgoGaGVhbHRoGAUgASgNUgZoZWFsdGgSIQoM"
    "aGVhbHRoX2NhdXNlGAYgASgJUgtoZWFsdGhDYXVzZRIfCgttZW1vcnlfdXNlZBgHIAEoBFIKbWVtb3J5"
    "VXNlZBIpChBtZW1vcnlfYXZhaWxhYmxlGAggASgEUg9tZW1vcnlBdmFpbGFibGUSHQoKcm91bmRfdHJp"
    "cBgJIAEoA1IJcm91bmRUcmlwIkwKBFNhaWQSFAoFZmVuY2UYASABKARSBWZlbmNlEhoKCHByb2dyZXNz"
    "GAIgASgBUghwcm9ncmVzcxISCgRub3RlGAMgASgJUgRub3RlIggKBlJldGlyZSJKCghBdHRhY2hlZBIS"
    "CgR0ZXJtGAEgASgEUgR0ZXJtEioKBWVuZGVkGAIgAygLMhQuZXNjYXBlbWVudC52MS5FbmRlZFIFZW5k"
    "ZWQidwoHUmVmdXNlZBIsCgN3aHkYASABKA4yGi5lc2NhcGVtZW50LnYxLlJlZnVzZWQuV2h5UgN3aHki"
    "PgoDV2h5EgsKB1VOS05PV04QABIPCgtOT1RfTEVBRElORxABEg4KCk5PX1NFU1NJT04QAhIJCgVFTkRF"
    "RBADImEKBkFzc2lnbhIOCgJhdBgBIAEoA1ICYXQSLQoEcnVucxgCIAMoCzIZLmVzY2FwZW1lbnQudjEu"
    "QXNzaWdubWVudFIEcnVucxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIogGCgpBc3NpZ25tZW50EhAK"
    "A3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNkdWUYAyABKANSA2R1ZRISCgR0"
    "YXNrGAQgASgJUgR0YXNrEhQKBWlucHV0GAUgASgMUgVpbnB1dBIYCgdhdHRlbXB0GAYgASgNUgdhdHRl"
    "bXB0EhgKB3RpbWVvdXQYByABKANSB3RpbWVvdXQSGgoIc2NoZWR1bGUYCCABKAlSCHNjaGVkdWxlEiEK"
    "DHNjaGVkdWxlZF9hdBgJIAEoA1ILc2NoZWR1bGVkQXQSIAoLdHJhY2VwYXJlbnQYCiABKAlSC3RyYWNl"
    "cGFyZW50Eh4KCmNoZWNrcG9pbnQYCyABKAxSCmNoZWNrcG9pbnQSNwoEbWV0YRgMIAMoCzIjLmVzY2Fw"
    "ZW1lbnQudjEuQXNzaWdubWVudC5NZXRhRW50cnlSBG1ldGESNwoEdXNlcxgNIAMoCzIjLmVzY2FwZW1l"
    "bnQudjEuQXNzaWdubWVudC5Vc2VzRW50cnlSBHVzZXMSJwoPaWRlbXBvdGVuY3lfa2V5GA4gASgMUg5p"
    "ZGVtcG90ZW5jeUtleRIcCglleGNsdXNpdmUYDyABKAhSCWV4Y2x1c2l2ZRIgCgxhdF9tb3N0X29uY2UY"
    "ECABKAhSCmF0TW9zdE9uY2USHQoKaW5wdXRfZnJvbRgRIAEoDFIJaW5wdXRGcm9tEisKEWhlYXJ0YmVh"
    "dF90aW1lb3V0GBIgASgDUhBoZWFydGJlYXRUaW1lb3V0EiUKDmlucHV0X3NjaGVkdWxlGBkgASgJUg1p"
    "bnB1dFNjaGVkdWxlEiEKDHNoYXJlZF90cmFjZRgaIAEoCFILc2hhcmVkVHJhY2UaNwoJTWV0YUVudHJ5"
    "EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgJUgV2YWx1ZToCOAEaNwoJVXNlc0VudHJ5EhAK"
    "A2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgNUgV2YWx1ZToCOAEiNAoGQ2FuY2VsEioKBWVuZGVk"
    "GAEgAygLMhQuZXNjYXBlbWVudC52MS5FbmRlZFIFZW5kZWQikgEKBFBvbmcSEgoEc2VudBgBIAEoA1IE"
    "c2VudBIbCglzZW50X3dhbGwYAiABKANSCHNlbnRXYWxsEhAKA2dvdBgDIAEoA1IDZ290EhkKCGdvdF93"
    "YWxsGAQgASgDUgdnb3RXYWxsEg4KAmF0GAUgASgDUgJhdBIcCgljb250ZXN0ZWQYMiABKAhSCWNvbnRl"
    "c3RlZCIJCgdSZXRpcmVkIi8KBUxlYXNlEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVm"
    "ZW5jZSKlAQoFRW5kZWQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEioKA3do"
    "eRgDIAEoDjIYLmVzY2FwZW1lbnQudjEuRW5kZWQuV2h5UgN3aHkiSAoDV2h5EgsKB1VOS05PV04QABII"
    "CgRMT1NUEAESDAoIQ0FOQ0VMRUQQAhINCglUSU1FRF9PVVQQAxINCglQUkVFTVBURUQQBCLkAwoGUmVw"
    "b3J0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRI3CgdvdXRjb21lGAMgASgO"
    "Mh0uZXNjYXBlbWVudC52MS5SZXBvcnQuT3V0Y29tZVIHb3V0Y29tZRIYCgdzdGFydGVkGAQgASgDUgdz"
    "dGFydGVkEhoKCGZpbmlzaGVkGAUgASgDUghmaW5pc2hlZBIWCgZyZXN1bHQYBiABKAxSBnJlc3VsdBIU"
    "CgVlcnJvchgHIAEoCVIFZXJyb3ISGgoIcGFuaWNrZWQYCCABKAhSCHBhbmlja2VkEhQKBWRlbGF5GAkg"
    "ASgDUgVkZWxheRIuChNoZWFydGJlYXRfdGltZWRfb3V0GAogASgIUhFoZWFydGJlYXRUaW1lZE91dCKy"
    "AQoHT3V0Y29tZRILCgdVTktOT1dOEAASDQoJU1VDQ0VFREVEEAESCgoGRkFJTEVEEAISDQoJUEVSTUFO"
    "RU5UEAMSDwoLUkVUUllfQUZURVIQBBILCgdTTk9PWkVEEAUSDAoIUkVMRUFTRUQQBhIPCgtJTlRFUlJV"
    "UFRFRBAHEgwKCENBTkNFTEVEEAkSDgoKVU5SRUFEQUJMRRAKEgkKBVdBSVRTEAsSCgoGTUlTRklUEA0i"
    "dAoNUmVwb3J0UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEi8KB3JlcG9ydHMYAiADKAsy"
    "FS5lc2NhcGVtZW50LnYxLlJlcG9ydFIHcmVwb3J0cxIYCgdyZWNvcmRzGAMgASgMUgdyZWNvcmRzIiQK"
    "DlJlcG9ydFJlc3BvbnNlEhIKBGxhdGUYASADKA1SBGxhdGUiaQoRQ2hlY2twb2ludFJlcXVlc3QSGAoH"
    "c2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVu"
    "Y2USEgoEZGF0YRgEIAEoDFIEZGF0YSIUChJDaGVja3BvaW50UmVzcG9uc2UiWQoKU2F5UmVxdWVzdBIY"
    "CgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKCHNwZWVjaGVzGAIgAygLMhUuZXNjYXBlbWVudC52MS5T"
    "cGVlY2hSCHNwZWVjaGVzIo0BCgZTcGVlY2gSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARS"
    "BWZlbmNlEhgKB2F0dGVtcHQYAyABKA1SB2F0dGVtcHQSFgoGb2Zmc2V0GAQgASgDUgZvZmZzZXQSKQoF"
    "bGluZXMYBSADKAsyEy5lc2NhcGVtZW50LnYxLkxpbmVSBWxpbmVzInQKBExpbmUSFgoGbnVtYmVyGAEg"
    "ASgDUgZudW1iZXISEgoEdGltZRgCIAEoA1IEdGltZRIWCgZzb3VyY2UYAyABKAlSBnNvdXJjZRIUCgVs"
    "ZXZlbBgEIAEoEVIFbGV2ZWwSEgoEdGV4dBgFIAEoCVIEdGV4dCINCgtTYXlSZXNwb25zZSJ5CgtXYWl0"
    "UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNl"
    "GAMgASgEUgVmZW5jZRIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSEgoEYmFjaxgFIAEoCFIEYmFjayIkCgxX"
    "YWl0UmVzcG9uc2USFAoFYWdhaW4YASABKAhSBWFnYWluIsQCCgxTdGVwc1JlcXVlc3QSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2USEgoD"
    "YWRkGAQgASgMSABSA2FkZBISCgNnZXQYBSABKAxIAFIDZ2V0EhYKBWF3YWl0GAYgASgMSABSBWF3YWl0"
    "EhgKBmNhbmNlbBgHIAEoDEgAUgZjYW5jZWwSFAoEbGl2ZRgIIAEoDUgAUgRsaXZlEhYKBWxldmVsGBQg"
    "ASgISABSBWxldmVsEi0KEWJyb2FkY2FzdF90YXJnZXRzGBUgASgISABSEGJyb2FkY2FzdFRhcmdldHMS"
    "HgoJaW5oZXJpdGVkGBYgASgJSABSCWluaGVyaXRlZBIUCgRwYWdlGBcgASgMSABSBHBhZ2VCBQoDYXNr"
    "IvYBCg1TdGVwc1Jlc3BvbnNlEhYKBnJlY29yZBgBIAEoDFIGcmVjb3JkEhYKBm1pc3NlZBgCIAEoCFIG"
    "bWlzc2VkEhIKBGxpdmUYAyADKAxSBGxpdmUSEgoEbGFzdBgEIAEoDVIEbGFzdBIUCgVsZXZlbBgUIAEo"
    "DVIFbGV2ZWwSKwoRYnJvYWRjYXN0X3RhcmdldHMYFSABKAxSEGJyb2FkY2FzdFRhcmdldHMSGAoHc2V0"
    "dGxlZBgWIAMoDFIHc2V0dGxlZBIcCgl1bnNldHRsZWQYFyADKAxSCXVuc2V0dGxlZBISCgRuZXh0GBgg"
    "ASgMUgRuZXh0IigKDENsb3NlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uIg8KDUNsb3Nl"
    "UmVzcG9uc2UimgEKDkVucXVldWVSZXF1ZXN0EhQKBWNhbGxzGAEgASgMUgVjYWxscxIgCgt0cmFjZXBh"
    "cmVudBgCIAEoCVILdHJhY2VwYXJlbnQSKwoEcnVucxgDIAMoCzIXLmVzY2FwZW1lbnQudjEuTmFtZWRS"
    "dW5SBHJ1bnMSIwoNdHJhY2VfY29udGV4dBgeIAEoCVIMdHJhY2VDb250ZXh0IpwBCghOYW1lZFJ1bhIO"
    "CgJpZBgBIAEoDFICaWQSEgoEdGFzaxgCIAEoCVIEdGFzaxIUCgVpbnB1dBgDIAEoDFIFaW5wdXQSGAoH"
    "b3B0aW9ucxgEIAEoCVIHb3B0aW9ucxIUCgVkZWxheRgFIAEoA1IFZGVsYXkSDgoCYXQYBiABKANSAmF0"
    "EhYKBnVuaXF1ZRgHIAEoCVIGdW5pcXVlIl0KD0VucXVldWVSZXNwb25zZRI2CghleGlzdGluZxgBIAMo"
    "CzIaLmVzY2FwZW1lbnQudjEuRXhpc3RpbmdSdW5SCGV4aXN0aW5nEhIKBHJ1bnMYAiADKAxSBHJ1bnMi"
    "WQoKUnVuUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIWCgZ3YWl0ZXIYAiABKAxSBndhaXRlchIhCgx3"
    "YWl0ZXJfZmVuY2UYAyABKARSC3dhaXRlckZlbmNlIh8KC1J1blJlc3BvbnNlEhAKA3J1bhgBIAEoDFID"
    "cnVuIksKC0ZpbmRSZXF1ZXN0EhIKBHRhc2sYASABKAlSBHRhc2sSEAoDa2V5GAIgASgJUgNrZXkSFgoG"
    "dGVuYW50GAMgASgJUgZ0ZW5hbnQiIAoMRmluZFJlc3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIkgKDFdh"
    "dGNoUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDc2VxGAMg"
    "ASgEUgNzZXEiegoNV2F0Y2hSZXNwb25zZRIvCgRuZXh0GAEgASgLMhsuZXNjYXBlbWVudC52MS5XYXRj"
    "aFJlcXVlc3RSBG5leHQSHAoJcHVibGlzaGVyGAIgASgMUglwdWJsaXNoZXISGgoIZmluaXNoZWQYAyAB"
    "KAhSCGZpbmlzaGVkIiUKC0xpc3RSZXF1ZXN0EhYKBmZpbHRlchgBIAEoDFIGZmlsdGVyIjYKDExpc3RS"
    "ZXNwb25zZRISCgRydW5zGAEgAygMUgRydW5zEhIKBG1vcmUYAiABKAhSBG1vcmUiEAoOQ2FuY2VsUmVz"
    "cG9uc2UihgEKDVNpZ25hbFJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFt"
    "ZRIUCgV2YWx1ZRgDIAEoDFIFdmFsdWUSOQoIZXh0ZW5kZWQYFCABKAsyHS5lc2NhcGVtZW50LnYxLkV4"
    "dGVuZGVkU2lnbmFsUghleHRlbmRlZCJkCg5FeHRlbmRlZFNpZ25hbBISCgRuYW1lGAEgASgJUgRuYW1l"
    "EhAKA2tleRgCIAEoCVIDa2V5EhQKBXN0YXJ0GAMgASgMUgVzdGFydBIWCgZzZW5kZXIYBCABKAxSBnNl"
    "bmRlciI4Cg5TaWduYWxSZXNwb25zZRIQCgNydW4YFCABKAxSA3J1bhIUCgVhZ2FpbhgVIAEoCFIFYWdh"
    "aW4iIgoOVXBkYXRlUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSwoRQXdhaXRSZXBseVJlcXVlc3QS"
    "EAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIQCgNrZXkYAyABKAlSA2tleSIqChJB"
    "d2FpdFJlcGx5UmVzcG9uc2USFAoFcmVwbHkYASABKAxSBXJlcGx5ImUKC0xvZ3NSZXF1ZXN0EhAKA3J1"
    "bhgBIAEoDFIDcnVuEhgKB2F0dGVtcHQYAiABKA1SB2F0dGVtcHQSEgoEbGFzdBgDIAEoDVIEbGFzdBIW"
    "CgZmb2xsb3cYBCABKAhSBmZvbGxvdyJBCgxMb2dzUmVzcG9uc2USMQoIc3BlZWNoZXMYASADKAsyFS5l"
    "c2NhcGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMidAoFRmF1bHQSEgoEbmFtZRgBIAEoCVIEbmFtZRIQ"
    "CgNrZXkYAiABKAlSA2tleRIQCgNydW4YAyABKAxSA3J1bhISCgR3aGF0GAQgASgJUgR3aGF0Eh8KC3Jl"
    "dHJ5X2FmdGVyGAUgASgDUgpyZXRyeUFmdGVyIksKC0V4aXN0aW5nUnVuEhIKBGNhbGwYASABKA1SBGNh"
    "bGwSEAoDcnVuGAIgASgMUgNydW4SFgoGbWVyZ2VkGAMgASgIUgZtZXJnZWQiLQoRUmVzY2hlZHVsZVJl"
    "cXVlc3QSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZCIUChJSZXNjaGVkdWxlUmVzcG9uc2UiYQoURWRp"
    "dFNjaGVkdWxlc1JlcXVlc3QSFgoGYWN0aW9uGAEgASgJUgZhY3Rpb24SMQoFZWRpdHMYAiADKAsyGy5l"
    "c2NhcGVtZW50LnYxLlNjaGVkdWxlRWRpdFIFZWRpdHMi8gEKDFNjaGVkdWxlRWRpdBIOCgJpZBgBIAEo"
    "CVICaWQSFgoGZmllbGRzGAIgASgMUgZmaWVsZHMSEAoDcnVuGAMgASgMUgNydW4SNQoGcmVjb3JkGAQg"
    "ASgLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlY29yZFIGcmVjb3JkEiMKDXpvbmVfcmVzb2x2ZWQY"
    "BSABKAhSDHpvbmVSZXNvbHZlZBIhCgxvcHRpb25fZmxhZ3MYBiABKA1SC29wdGlvbkZsYWdzEikKEGV4"
    "cGxpY2l0X29wdGlvbnMYByADKAlSD2V4cGxpY2l0T3B0aW9ucyJQChVFZGl0U2NoZWR1bGVzUmVzcG9u"
    "c2USNwoHcmVzdWx0cxgBIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZXN1bHRSB3Jlc3VsdHMi"
    "2QEKDlNjaGVkdWxlUmVzdWx0EhgKB291dGNvbWUYASABKAlSB291dGNvbWUSEgoEY29kZRgCIAEoDVIE"
    "Y29kZRIYCgdtZXNzYWdlGAMgASgJUgdtZXNzYWdlEioKBWZhdWx0GAQgASgLMhQuZXNjYXBlbWVudC52"
    "MS5GYXVsdFIFZmF1bHQSFAoFZmllbGQYBSABKAlSBWZpZWxkEhQKBW1vdmVkGAYgASgIUgVtb3ZlZBIn"
    "Cg9wcmV2aW91c190ZW5hbnQYByABKAlSDnByZXZpb3VzVGVuYW50Iq8CChRSZWFkU2NoZWR1bGVzUmVx"
    "dWVzdBIOCgJpZBgBIAEoCVICaWQSGAoHdGVuYW50cxgCIAMoCVIHdGVuYW50cxIUCgV0YXNrcxgDIAMo"
    "CVIFdGFza3MSFgoGcXVldWVzGAQgAygJUgZxdWV1ZXMSFgoGcHJlZml4GAUgASgJUgZwcmVmaXgSEgoE"
    "dGV4dBgGIAEoCVIEdGV4dBIbCglieV9wYXVzZWQYByABKAhSCGJ5UGF1c2VkEhYKBnBhdXNlZBgIIAEo"
    "CFIGcGF1c2VkEhgKB2ZhaWxpbmcYCSABKAhSB2ZhaWxpbmcSFAoFYWZ0ZXIYCiABKAlSBWFmdGVyEhQK"
    "BWxpbWl0GAsgASgNUgVsaW1pdBIYCgdyZWNvcmRzGAwgASgIUgdyZWNvcmRzImYKFVJlYWRTY2hlZHVs"
    "ZXNSZXNwb25zZRI5CglzY2hlZHVsZXMYASADKAsyGy5lc2NhcGVtZW50LnYxLlNjaGVkdWxlSW5mb1IJ"
    "c2NoZWR1bGVzEhIKBG1vcmUYAiABKAhSBG1vcmUimAIKDFNjaGVkdWxlSW5mbxIOCgJpZBgBIAEoCVIC"
    "aWQSGAoHdmVyc2lvbhgCIAEoBFIHdmVyc2lvbhISCgR0YXNrGAMgASgJUgR0YXNrEhQKBXF1ZXVlGAQg"
    "ASgJUgVxdWV1ZRIWCgZ0ZW5hbnQYBSABKAlSBnRlbmFudBIWCgZwYXVzZWQYBiABKAhSBnBhdXNlZBIa"
    "CghkZWNsYXJlZBgHIAEoCFIIZGVjbGFyZWQSEgoEbmV4dBgIIAEoA1IEbmV4dBIeCgpkZWZpbml0aW9u"
    "GAkgASgMUgpkZWZpbml0aW9uEhYKBnJlY29yZBgKIAEoDFIGcmVjb3JkEhwKCWluaGVyaXRlZBgLIAEo"
    "DFIJaW5oZXJpdGVkMq0ECgdXb3JrZXJzEj8KBE9wZW4SGi5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0"
    "GhsuZXNjYXBlbWVudC52MS5PcGVuUmVzcG9uc2USQAoEV29yaxIZLmVzY2FwZW1lbnQudjEuRnJvbVdv"
    "cmtlchoZLmVzY2FwZW1lbnQudjEuRnJvbUxlYWRlcigBMAESRQoGUmVwb3J0EhwuZXNjYXBlbWVudC52"
    "MS5SZXBvcnRSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5SZXBvcnRSZXNwb25zZRJRCgpDaGVja3BvaW50"
    "EiAuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQ2hlY2twb2lu"
    "dFJlc3BvbnNlEjwKA1NheRIZLmVzY2FwZW1lbnQudjEuU2F5UmVxdWVzdBoaLmVzY2FwZW1lbnQudjEu"
    "U2F5UmVzcG9uc2USPwoEV2FpdBIaLmVzY2FwZW1lbnQudjEuV2FpdFJlcXVlc3QaGy5lc2NhcGVtZW50"
    "LnYxLldhaXRSZXNwb25zZRJCCgVTdGVwcxIbLmVzY2FwZW1lbnQudjEuU3RlcHNSZXF1ZXN0GhwuZXNj"
    "YXBlbWVudC52MS5TdGVwc1Jlc3BvbnNlEkIKBUNsb3NlEhsuZXNjYXBlbWVudC52MS5DbG9zZVJlcXVl"
    "c3QaHC5lc2NhcGVtZW50LnYxLkNsb3NlUmVzcG9uc2UyrgEKDERlY2xhcmF0aW9ucxJUCgtTZXREZWZh"
    "dWx0cxIhLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVsdHNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5TZXRE"
    "ZWZhdWx0c1Jlc3BvbnNlEkgKB0RlY2xhcmUSHS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0Gh4u"
    "ZXNjYXBlbWVudC52MS5EZWNsYXJlUmVzcG9uc2Uy3QMKBFJ1bnMSSAoHRW5xdWV1ZRIdLmVzY2FwZW1l"
    "bnQudjEuRW5xdWV1ZVJlcXVlc3QaHi5lc2NhcGVtZW50LnYxLkVucXVldWVSZXNwb25zZRI8CgNHZXQS"
    "GS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj4KBUF3"
    "YWl0EhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI/"
    "CgRMaXN0EhouZXNjYXBlbWVudC52MS5MaXN0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuTGlzdFJlc3Bv"
    "bnNlEkIKBkNhbmNlbBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBodLmVzY2FwZW1lbnQudjEuQ2Fu"
    "Y2VsUmVzcG9uc2USRQoGU2lnbmFsEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0uZXNjYXBl"
    "bWVudC52MS5TaWduYWxSZXNwb25zZRJBCgRMb2dzEhouZXNjYXBlbWVudC52MS5Mb2dzUmVxdWVzdBob"
    "LmVzY2FwZW1lbnQudjEuTG9nc1Jlc3BvbnNlMAEywwEKCVNjaGVkdWxlcxJaCg1FZGl0U2NoZWR1bGVz"
    "EiMuZXNjYXBlbWVudC52MS5FZGl0U2NoZWR1bGVzUmVxdWVzdBokLmVzY2FwZW1lbnQudjEuRWRpdFNj"
    "aGVkdWxlc1Jlc3BvbnNlEloKDVJlYWRTY2hlZHVsZXMSIy5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVs"
    "ZXNSZXF1ZXN0GiQuZXNjYXBlbWVudC52MS5SZWFkU2NoZWR1bGVzUmVzcG9uc2UyXwoKUnVuVXBkYXRl"
    "cxJRCgpSZXNjaGVkdWxlEiAuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVxdWVzdBohLmVzY2FwZW1l"
    "bnQudjEuUmVzY2hlZHVsZVJlc3BvbnNlMrIBCgdTdHJlYW1zElQKC0FwcGVuZEl0ZW1zEiEuZXNjYXBl"
    "bWVudC52MS5BcHBlbmRJdGVtc1JlcXVlc3QaIi5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVzcG9u"
    "c2USUQoKUmVhZFN0cmVhbRIgLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlcXVlc3QaIS5lc2NhcGVt"
    "ZW50LnYxLlJlYWRTdHJlYW1SZXNwb25zZTKQAQoJUnVuTG9va3VwEj8KBEZpbmQSGi5lc2NhcGVtZW50"
    "LnYxLkZpbmRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5GaW5kUmVzcG9uc2USQgoFV2F0Y2gSGy5lc2Nh"
    "cGVtZW50LnYxLldhdGNoUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXNwb25zZTKrAQoPV29y"
    "a2Zsb3dVcGRhdGVzEkUKBlVwZGF0ZRIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2Fw"
    "ZW1lbnQudjEuVXBkYXRlUmVzcG9uc2USUQoKQXdhaXRSZXBseRIgLmVzY2FwZW1lbnQudjEuQXdhaXRS"
    "ZXBseVJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlSZXNwb25zZTKhAQoFU2l0ZXMSSwoI"
    "T3BlblNpdGUSHi5lc2NhcGVtZW50LnYxLk9wZW5TaXRlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuT3Bl"
    "blNpdGVSZXNwb25zZRJLCghTeW5jU2l0ZRIeLmVzY2FwZW1lbnQudjEuU3luY1NpdGVSZXF1ZXN0Gh8u"
    "ZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlc3BvbnNlMlwKClNpdGVDbGFpbXMSTgoJQ2xhaW1SdW5zEh8u"
    "ZXNjYXBlbWVudC52MS5DbGFpbVJ1bnNSZXF1ZXN0GiAuZXNjYXBlbWVudC52MS5DbGFpbVJ1bnNSZXNw"
    "b25zZTJYCglTaXRlQ2FsbHMSSwoIRXhjaGFuZ2USHi5lc2NhcGVtZW50LnYxLkV4Y2hhbmdlUmVxdWVz"
    "dBofLmVzY2FwZW1lbnQudjEuRXhjaGFuZ2VSZXNwb25zZUI7WjlnaXRodWIuY29tL2VzY2FwZW1lbnQt"
    "Z28vc2NoZWR1bGVyL3dvcmtlci9yZW1vdGUvcmVtb3RlcGJiBnByb3RvMw=="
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
