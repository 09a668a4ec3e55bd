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
    "dXNhbCKWBgoLT3BlblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIUCgV0YXNrcxgCIAMoCVIFdGFz"
    "a3MSFAoFc2xvdHMYAyABKA1SBXNsb3RzEhgKB3Byb2Nlc3MYBCABKAZSB3Byb2Nlc3MSEgoEbGFzdBgF"
    "IAEoBFIEbGFzdBIaCghwYXRpZW5jZRgGIAEoA1IIcGF0aWVuY2USEAoDYXBwGAcgASgJUgNhcHASHgoK"
    "Z2VuZXJhdGlvbhgIIAEoBFIKZ2VuZXJhdGlvbhIWCgZxdWV1ZXMYCSADKAlSBnF1ZXVlcxIUCgVsZXZl"
    "bBgKIAEoDVIFbGV2ZWwSPgoGbGFiZWxzGAsgAygLMiYuZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5M"
    "YWJlbHNFbnRyeVIGbGFiZWxzEkcKCXJlc291cmNlcxgMIAMoCzIpLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QuUmVzb3VyY2VzRW50cnlSCXJlc291cmNlcxIUCgVwYWNrcxgNIAEoCFIFcGFja3MSRAoIZGVm"
    "YXVsdHMYHiADKAsyKC5lc2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LkRlZmF1bHRzRW50cnlSCGRlZmF1"
    "bHRzEicKD2RlZmF1bHRfcmVjb3JkcxgfIAEoDFIOZGVmYXVsdFJlY29yZHMSGAoHZWRpdGlvbhggIAEo"
    "DVIHZWRpdGlvbhI/Cg1wcmV2aW91c19leGl0GCggASgLMhouZXNjYXBlbWVudC52MS5Qcm9jZXNzRXhp"
    "dFIMcHJldmlvdXNFeGl0GjkKC0xhYmVsc0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIg"
    "ASgJUgV2YWx1ZToCOAEaPAoOUmVzb3VyY2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUY"
    "AiABKA1SBXZhbHVlOgI4ARo7Cg1EZWZhdWx0c0VudHJ5EhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVl"
    "GAIgASgJUgV2YWx1ZToCOAEi8QEKC1Byb2Nlc3NFeGl0EhgKB2NsdXN0ZXIYASABKAlSB2NsdXN0ZXIS"
    "GAoHc2Vzc2lvbhgCIAEoBFIHc2Vzc2lvbhIUCgVjYXVzZRgDIAEoDVIFY2F1c2USFAoFbGl2ZWQYBCAB"
    "KANSBWxpdmVkEhgKB3N1bW1hcnkYBSABKAlSB3N1bW1hcnkSFgoGcmVwb3J0GAYgASgJUgZyZXBvcnQS"
    "EgoEdGFzaxgHIAEoCVIEdGFzaxIUCgVxdWV1ZRgIIAEoCVIFcXVldWUSEAoDcnVuGAkgASgMUgNydW4S"
    "FAoFZmVuY2UYCiABKARSBWZlbmNlIowBCgxPcGVuUmVzcG9uc2USGAoHc2Vzc2lvbhgBIAEoBFIHc2Vz"
    "c2lvbhIfCgttYXhfcGF5bG9hZBgCIAEoDVIKbWF4UGF5bG9hZBIYCgdjbHVzdGVyGAMgASgJUgdjbHVz"
    "dGVyEicKD2RlZmF1bHRzX3N0b3JlZBgeIAEoCFIOZGVmYXVsdHNTdG9yZWQi+wEKElNldERlZmF1bHRz"
    "UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEksKCGRlZmF1bHRzGAIgAygLMi8uZXNjYXBl"
    "bWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QuRGVmYXVsdHNFbnRyeVIIZGVmYXVsdHMSJwoPZGVmYXVs"
    "dF9yZWNvcmRzGAMgASgMUg5kZWZhdWx0UmVjb3JkcxIYCgdlZGl0aW9uGAQgASgNUgdlZGl0aW9uGjsK"
    "DURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIV"
    "ChNTZXREZWZhdWx0c1Jlc3BvbnNlIoEDCg5EZWNsYXJlUmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdz"
    "ZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsK"
    "CXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJB"
    "CgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZx"
    "dWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5lEhIKBHpvbmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgH"
    "IAEoCVIHY2x1c3RlchIjCg1hcHBseV9jaGFuZ2VzGAggASgIUgxhcHBseUNoYW5nZXMaOQoLUXVldWVz"
    "RW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASI2CgxTY2hlZHVs"
    "ZUZpbGUSEgoEbmFtZRgBIAEoCVIEbmFtZRISCgRkYXRhGAIgASgMUgRkYXRhIkMKDlNjaGVkdWxlUmVj"
    "b3JkEhgKB2NvbW1hbmQYASABKAxSB2NvbW1hbmQSFwoHYnlfbmFtZRgCIAEoDVIGYnlOYW1lIkcKD0Rl"
    "Y2xhcmVSZXNwb25zZRIaCgh3YXJuaW5ncxgBIAMoCVIId2FybmluZ3MSGAoHcGVuZGluZxgCIAEoCVIH"
    "cGVuZGluZyLTAQoKRnJvbVdvcmtlchIvCgZhdHRhY2gYASABKAsyFS5lc2NhcGVtZW50LnYxLkF0dGFj"
    "aEgAUgZhdHRhY2gSLwoGY3JlZGl0GAIgASgLMhUuZXNjYXBlbWVudC52MS5DcmVkaXRIAFIGY3JlZGl0"
    "EikKBHBpbmcYAyABKAsyEy5lc2NhcGVtZW50LnYxLlBpbmdIAFIEcGluZxIvCgZyZXRpcmUYBCABKAsy"
    "FS5lc2NhcGVtZW50LnYxLlJldGlyZUgAUgZyZXRpcmVCBwoFZnJhbWUisAMKCkZyb21MZWFkZXISNQoI"
    "YXR0YWNoZWQYASABKAsyFy5lc2NhcGVtZW50LnYxLkF0dGFjaGVkSABSCGF0dGFjaGVkEjIKB3JlZnVz"
    "ZWQYAiABKAsyFi5lc2NhcGVtZW50LnYxLlJlZnVzZWRIAFIHcmVmdXNlZBIvCgZhc3NpZ24YAyABKAsy"
    "FS5lc2NhcGVtZW50LnYxLkFzc2lnbkgAUgZhc3NpZ24SLwoGY2FuY2VsGAQgASgLMhUuZXNjYXBlbWVu"
    "dC52MS5DYW5jZWxIAFIGY2FuY2VsEikKBHBvbmcYBSABKAsyEy5lc2NhcGVtZW50LnYxLlBvbmdIAFIE"
    "cG9uZxIyCgdyZXRpcmVkGAYgASgLMhYuZXNjYXBlbWVudC52MS5SZXRpcmVkSABSB3JldGlyZWQSNQoI"
    "ZnJhZ21lbnQYFCABKAsyFy5lc2NhcGVtZW50LnYxLkZyYWdtZW50SABSCGZyYWdtZW50EjYKCXNpdGVf"
    "Y2FsbBgyIAEoCzIXLmVzY2FwZW1lbnQudjEuU2l0ZUNhbGxIAFIIc2l0ZUNhbGxCBwoFZnJhbWUiMgoI"
    "RnJhZ21lbnQSEgoEZGF0YRgBIAEoDFIEZGF0YRISCgRsYXN0GAIgASgIUgRsYXN0IoMDCgZBdHRhY2gS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhISCgR0ZXJtGAIgASgEUgR0ZXJtEi0KBmNyZWRpdBgDIAEo"
    "CzIVLmVzY2FwZW1lbnQudjEuQ3JlZGl0UgZjcmVkaXQSKAoEaGVsZBgEIAMoCzIULmVzY2FwZW1lbnQu"
    "djEuTGVhc2VSBGhlbGQSGAoHcmVjb3JkcxgFIAEoCFIHcmVjb3JkcxIYCgdjbHVzdGVyGAYgASgJUgdj"
    "bHVzdGVyEhwKCWZyYWdtZW50cxgUIAEoCFIJZnJhZ21lbnRzEi0KEmhlYXJ0YmVhdF90aW1lb3V0cxgo"
    "IAEoCFIRaGVhcnRiZWF0VGltZW91dHMSPgobYXNzaWduZWRfaGVhcnRiZWF0X3RpbWVvdXRzGCkgASgI"
    "Uhlhc3NpZ25lZEhlYXJ0YmVhdFRpbWVvdXRzEhIKBHNpdGUYMiABKAhSBHNpdGUSHQoKc2l0ZV9jYWxs"
    "cxgzIAEoCFIJc2l0ZUNhbGxzIkwKBkNyZWRpdBIQCgNhbnkYASABKA1SA2FueRIaCghjcml0aWNhbBgC"
    "IAEoDVIIY3JpdGljYWwSFAoFc2xvdHMYAyABKA1SBXNsb3RzIpMCCgRQaW5nEhIKBHNlbnQYASABKANS"
    "BHNlbnQSEgoEd2FsbBgCIAEoA1IEd2FsbBInCgRzYWlkGAMgAygLMhMuZXNjYXBlbWVudC52MS5TYWlk"
    "UgRzYWlkEhQKBXBhdXNlGAQgASgDUgVwYXVzZRIWCgZoZWFsdGgYBSABKA1SBmhlYWx0aBIhCgxoZWFs"
    "dGhfY2F1c2UYBiABKAlSC2hlYWx0aENhdXNlEh8KC21lbW9yeV91c2VkGAcgASgEUgptZW1vcnlVc2Vk"
    "EikKEG1lbW9yeV9hdmFpbGFibGUYCCABKARSD21lbW9yeUF2YWlsYWJsZRIdCgpyb3VuZF90cmlwGAkg"
    "ASgDUglyb3VuZFRyaXAiTAoEU2FpZBIUCgVmZW5jZRgBIAEoBFIFZmVuY2USGgoIcHJvZ3Jlc3MYAiAB"
    "KAFSCHByb2dyZXNzEhIKBG5vdGUYAyABKAlSBG5vdGUiCAoGUmV0aXJlIkoKCEF0dGFjaGVkEhIKBHRl"
    "cm0YASABKARSBHRlcm0SKgoFZW5kZWQYAiADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCJ3"
    "CgdSZWZ1c2VkEiwKA3doeRgBIAEoDjIaLmVzY2FwZW1lbnQudjEuUmVmdXNlZC5XaHlSA3doeSI+CgNX"
    "aHkSCwoHVU5LTk9XThAAEg8KC05PVF9MRUFESU5HEAESDgoKTk9fU0VTU0lPThACEgkKBUVOREVEEAMi"
    "YQoGQXNzaWduEg4KAmF0GAEgASgDUgJhdBItCgRydW5zGAIgAygLMhkuZXNjYXBlbWVudC52MS5Bc3Np"
    "Z25tZW50UgRydW5zEhgKB3JlY29yZHMYAyABKAxSB3JlY29yZHMi8QcKCkFzc2lnbm1lbnQSEAoDcnVu"
    "GAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA2R1ZRgDIAEoA1IDZHVlEhIKBHRhc2sY"
    "BCABKAlSBHRhc2sSFAoFaW5wdXQYBSABKAxSBWlucHV0EhgKB2F0dGVtcHQYBiABKA1SB2F0dGVtcHQS"
    "GAoHdGltZW91dBgHIAEoA1IHdGltZW91dBIaCghzY2hlZHVsZRgIIAEoCVIIc2NoZWR1bGUSIQoMc2No"
    "ZWR1bGVkX2F0GAkgASgDUgtzY2hlZHVsZWRBdBIgCgt0cmFjZXBhcmVudBgKIAEoCVILdHJhY2VwYXJl"
    "bnQSHgoKY2hlY2twb2ludBgLIAEoDFIKY2hlY2twb2ludBI3CgRtZXRhGAwgAygLMiMuZXNjYXBlbWVu"
    "dC52MS5Bc3NpZ25tZW50Lk1ldGFFbnRyeVIEbWV0YRI3CgR1c2VzGA0gAygLMiMuZXNjYXBlbWVudC52"
    "MS5Bc3NpZ25tZW50LlVzZXNFbnRyeVIEdXNlcxInCg9pZGVtcG90ZW5jeV9rZXkYDiABKAxSDmlkZW1w"
    "b3RlbmN5S2V5EhwKCWV4Y2x1c2l2ZRgPIAEoCFIJZXhjbHVzaXZlEiAKDGF0X21vc3Rfb25jZRgQIAEo"
    "CFIKYXRNb3N0T25jZRIdCgppbnB1dF9mcm9tGBEgASgMUglpbnB1dEZyb20SKwoRaGVhcnRiZWF0X3Rp"
    "bWVvdXQYEiABKANSEGhlYXJ0YmVhdFRpbWVvdXQSJQoOaW5wdXRfc2NoZWR1bGUYGSABKAlSDWlucHV0"
    "U2NoZWR1bGUSIQoMc2hhcmVkX3RyYWNlGBogASgIUgtzaGFyZWRUcmFjZRIWCgZ0ZW5hbnQYGyABKAlS"
    "BnRlbmFudBIhCgx0ZW5hbnRfa25vd24YHCABKAhSC3RlbmFudEtub3duEhsKCXRpY2tfdGltZRgdIAEo"
    "A1IIdGlja1RpbWUSGwoJdGlja196b25lGB4gASgJUgh0aWNrWm9uZRIfCgt0aWNrX29mZnNldBgfIAEo"
    "EVIKdGlja09mZnNldBIhCgxwZXJpb2Rfc3RhcnQYICABKANSC3BlcmlvZFN0YXJ0Ei4KE3BlcmlvZF9z"
    "dGFydF9vZmZzZXQYISABKBFSEXBlcmlvZFN0YXJ0T2Zmc2V0GjcKCU1ldGFFbnRyeRIQCgNrZXkYASAB"
    "KAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQCgNrZXkYASABKAlS"
    "A2tleRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRlZBgBIAMoCzIULmVz"
    "Y2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2Vu"
    "dF93YWxsGAIgASgDUghzZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IH"
    "Z290V2FsbBIOCgJhdBgFIAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUgljb250ZXN0ZWQiCQoHUmV0"
    "aXJlZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVu"
    "ZGVkEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5l"
    "c2NhcGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwK"
    "CENBTkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNydW4Y"
    "ASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1l"
    "bnQudjEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghm"
    "aW5pc2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByAB"
    "KAlSBWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXkS"
    "LgoTaGVhcnRiZWF0X3RpbWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNvbWUS"
    "CwoHVU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8KC1JF"
    "VFJZX0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIMCghD"
    "QU5DRUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9ydFJl"
    "cXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBlbWVu"
    "dC52MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRSZXNw"
    "b25zZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24YASAB"
    "KARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRhdGEY"
    "BCABKAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lvbhgB"
    "IAEoBFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVl"
    "Y2hlcyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIYCgdh"
    "dHRlbXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUgAygL"
    "MhMuZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVtYmVy"
    "EhIKBHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCABKBFS"
    "BWxldmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QSGAoH"
    "c2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVu"
    "Y2USFAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3BvbnNl"
    "EhQKBWFnYWluGAEgASgIUgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nl"
    "c3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEoDEgA"
    "UgNhZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5jZWwY"
    "ByABKAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVsZXZl"
    "bBItChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVyaXRl"
    "ZBgWIAEoCUgAUglpbmhlcml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3RlcHNS"
    "ZXNwb25zZRIWCgZyZWNvcmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBISCgRs"
    "aXZlGAMgAygMUgRsaXZlEhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVsEisK"
    "EWJyb2FkY2FzdF90YXJnZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiADKAxS"
    "B3NldHRsZWQSHAoJdW5zZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4dCIo"
    "CgxDbG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNlIsEB"
    "Cg5FbnF1ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlS"
    "C3RyYWNlcGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zEiMK"
    "DXRyYWNlX2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dBIlCg5oYW5kbGVyX3RlbmFudBgfIAEoCVIN"
    "aGFuZGxlclRlbmFudCKcAQoITmFtZWRSdW4SDgoCaWQYASABKAxSAmlkEhIKBHRhc2sYAiABKAlSBHRh"
    "c2sSFAoFaW5wdXQYAyABKAxSBWlucHV0EhgKB29wdGlvbnMYBCABKAlSB29wdGlvbnMSFAoFZGVsYXkY"
    "BSABKANSBWRlbGF5Eg4KAmF0GAYgASgDUgJhdBIWCgZ1bmlxdWUYByABKAlSBnVuaXF1ZSKNAQoPRW5x"
    "dWV1ZVJlc3BvbnNlEjYKCGV4aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blII"
    "ZXhpc3RpbmcSEgoEcnVucxgCIAMoDFIEcnVucxIuChNyZWFkX2hhbmRsZXJfdGVuYW50GAMgASgIUhFy"
    "ZWFkSGFuZGxlclRlbmFudCKYAQoKUnVuUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIWCgZ3YWl0ZXIY"
    "AiABKAxSBndhaXRlchIhCgx3YWl0ZXJfZmVuY2UYAyABKARSC3dhaXRlckZlbmNlEj0KDGhhbmRsZXJf"
    "d2FpdBgEIAEoCzIaLmVzY2FwZW1lbnQudjEuSGFuZGxlcldhaXRSC2hhbmRsZXJXYWl0Io4BCgtIYW5k"
    "bGVyV2FpdBISCgRydW5zGAEgAygMUgRydW5zEhYKBmZlbmNlcxgCIAMoBFIGZmVuY2VzEhgKB2xlbmll"
    "bnQYAyABKAhSB2xlbmllbnQSIQoMa2VlcHNfcGVybWl0GAQgASgIUgtrZWVwc1Blcm1pdBIWCgZzdHJp"
    "Y3QYBSABKAhSBnN0cmljdCIfCgtSdW5SZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLCgtGaW5kUmVx"
    "dWVzdBISCgR0YXNrGAEgASgJUgR0YXNrEhAKA2tleRgCIAEoCVIDa2V5EhYKBnRlbmFudBgDIAEoCVIG"
    "dGVuYW50IiAKDEZpbmRSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJICgxXYXRjaFJlcXVlc3QSEAoD"
    "cnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA3NlcRgDIAEoBFIDc2VxInoKDVdh"
    "dGNoUmVzcG9uc2USLwoEbmV4dBgBIAEoCzIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0UgRuZXh0"
    "EhwKCXB1Ymxpc2hlchgCIAEoDFIJcHVibGlzaGVyEhoKCGZpbmlzaGVkGAMgASgIUghmaW5pc2hlZCIl"
    "CgtMaXN0UmVxdWVzdBIWCgZmaWx0ZXIYASABKAxSBmZpbHRlciI2CgxMaXN0UmVzcG9uc2USEgoEcnVu"
    "cxgBIAMoDFIEcnVucxISCgRtb3JlGAIgASgIUgRtb3JlIhAKDkNhbmNlbFJlc3BvbnNlIoYBCg1TaWdu"
    "YWxSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSFAoFdmFsdWUYAyAB"
    "KAxSBXZhbHVlEjkKCGV4dGVuZGVkGBQgASgLMh0uZXNjYXBlbWVudC52MS5FeHRlbmRlZFNpZ25hbFII"
    "ZXh0ZW5kZWQiiQEKDkV4dGVuZGVkU2lnbmFsEhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJ"
    "UgNrZXkSFAoFc3RhcnQYAyABKAxSBXN0YXJ0EhYKBnNlbmRlchgEIAEoDFIGc2VuZGVyEiMKDXRyYWNl"
    "X2NvbnRleHQYBSABKAlSDHRyYWNlQ29udGV4dCI4Cg5TaWduYWxSZXNwb25zZRIQCgNydW4YFCABKAxS"
    "A3J1bhIUCgVhZ2FpbhgVIAEoCFIFYWdhaW4iIgoOVXBkYXRlUmVzcG9uc2USEAoDcnVuGAEgASgMUgNy"
    "dW4iSwoRQXdhaXRSZXBseVJlcXVlc3QSEAoDcnVuGAEgASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFt"
    "ZRIQCgNrZXkYAyABKAlSA2tleSIqChJBd2FpdFJlcGx5UmVzcG9uc2USFAoFcmVwbHkYASABKAxSBXJl"
    "cGx5ImUKC0xvZ3NSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhgKB2F0dGVtcHQYAiABKA1SB2F0dGVt"
    "cHQSEgoEbGFzdBgDIAEoDVIEbGFzdBIWCgZmb2xsb3cYBCABKAhSBmZvbGxvdyJBCgxMb2dzUmVzcG9u"
    "c2USMQoIc3BlZWNoZXMYASADKAsyFS5lc2NhcGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMidAoFRmF1"
    "bHQSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiABKAlSA2tleRIQCgNydW4YAyABKAxSA3J1bhIS"
    "CgR3aGF0GAQgASgJUgR3aGF0Eh8KC3JldHJ5X2FmdGVyGAUgASgDUgpyZXRyeUFmdGVyIksKC0V4aXN0"
    "aW5nUnVuEhIKBGNhbGwYASABKA1SBGNhbGwSEAoDcnVuGAIgASgMUgNydW4SFgoGbWVyZ2VkGAMgASgI"
    "UgZtZXJnZWQiLQoRUmVzY2hlZHVsZVJlcXVlc3QSGAoHY29tbWFuZBgBIAEoDFIHY29tbWFuZCKbAQoW"
    "TmFtZWRSZXNjaGVkdWxlUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIXCgdkdWVfbm93GAIgASgIUgZk"
    "dWVOb3cSFAoFZGVsYXkYAyABKANSBWRlbGF5Eg4KAmF0GAQgASgDUgJhdBIaCghwcmlvcml0eRgFIAEo"
    "CVIIcHJpb3JpdHkSFAoFcXVldWUYBiABKAlSBXF1ZXVlIhQKElJlc2NoZWR1bGVSZXNwb25zZSJhChRF"
    "ZGl0U2NoZWR1bGVzUmVxdWVzdBIWCgZhY3Rpb24YASABKAlSBmFjdGlvbhIxCgVlZGl0cxgCIAMoCzIb"
    "LmVzY2FwZW1lbnQudjEuU2NoZWR1bGVFZGl0UgVlZGl0cyKZAgoMU2NoZWR1bGVFZGl0Eg4KAmlkGAEg"
    "ASgJUgJpZBIWCgZmaWVsZHMYAiABKAxSBmZpZWxkcxIQCgNydW4YAyABKAxSA3J1bhI1CgZyZWNvcmQY"
    "BCABKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVjb3JkUgZyZWNvcmQSIwoNem9uZV9yZXNvbHZl"
    "ZBgFIAEoCFIMem9uZVJlc29sdmVkEiEKDG9wdGlvbl9mbGFncxgGIAEoDVILb3B0aW9uRmxhZ3MSKQoQ"
    "ZXhwbGljaXRfb3B0aW9ucxgHIAMoCVIPZXhwbGljaXRPcHRpb25zEiUKDmhhbmRsZXJfdGVuYW50GAgg"
    "ASgJUg1oYW5kbGVyVGVuYW50IoABChVFZGl0U2NoZWR1bGVzUmVzcG9uc2USNwoHcmVzdWx0cxgBIAMo"
    "CzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZXN1bHRSB3Jlc3VsdHMSLgoTcmVhZF9oYW5kbGVyX3Rl"
    "bmFudBgCIAEoCFIRcmVhZEhhbmRsZXJUZW5hbnQilQIKDlNjaGVkdWxlUmVzdWx0EhgKB291dGNvbWUY"
    "ASABKAlSB291dGNvbWUSEgoEY29kZRgCIAEoDVIEY29kZRIYCgdtZXNzYWdlGAMgASgJUgdtZXNzYWdl"
    "EioKBWZhdWx0GAQgASgLMhQuZXNjYXBlbWVudC52MS5GYXVsdFIFZmF1bHQSFAoFZmllbGQYBSABKAlS"
    "BWZpZWxkEhQKBW1vdmVkGAYgASgIUgVtb3ZlZBInCg9wcmV2aW91c190ZW5hbnQYByABKAlSDnByZXZp"
    "b3VzVGVuYW50EjoKCHdhcm5pbmdzGAggAygLMh4uZXNjYXBlbWVudC52MS5TY2hlZHVsZVdhcm5pbmdS"
    "CHdhcm5pbmdzIjkKD1NjaGVkdWxlV2FybmluZxISCgRraW5kGAEgASgJUgRraW5kEhIKBHRleHQYAiAB"
    "KAlSBHRleHQirwIKFFJlYWRTY2hlZHVsZXNSZXF1ZXN0Eg4KAmlkGAEgASgJUgJpZBIYCgd0ZW5hbnRz"
    "GAIgAygJUgd0ZW5hbnRzEhQKBXRhc2tzGAMgAygJUgV0YXNrcxIWCgZxdWV1ZXMYBCADKAlSBnF1ZXVl"
    "cxIWCgZwcmVmaXgYBSABKAlSBnByZWZpeBISCgR0ZXh0GAYgASgJUgR0ZXh0EhsKCWJ5X3BhdXNlZBgH"
    "IAEoCFIIYnlQYXVzZWQSFgoGcGF1c2VkGAggASgIUgZwYXVzZWQSGAoHZmFpbGluZxgJIAEoCFIHZmFp"
    "bGluZxIUCgVhZnRlchgKIAEoCVIFYWZ0ZXISFAoFbGltaXQYCyABKA1SBWxpbWl0EhgKB3JlY29yZHMY"
    "DCABKAhSB3JlY29yZHMiZgoVUmVhZFNjaGVkdWxlc1Jlc3BvbnNlEjkKCXNjaGVkdWxlcxgBIAMoCzIb"
    "LmVzY2FwZW1lbnQudjEuU2NoZWR1bGVJbmZvUglzY2hlZHVsZXMSEgoEbW9yZRgCIAEoCFIEbW9yZSKY"
    "AgoMU2NoZWR1bGVJbmZvEg4KAmlkGAEgASgJUgJpZBIYCgd2ZXJzaW9uGAIgASgEUgd2ZXJzaW9uEhIK"
    "BHRhc2sYAyABKAlSBHRhc2sSFAoFcXVldWUYBCABKAlSBXF1ZXVlEhYKBnRlbmFudBgFIAEoCVIGdGVu"
    "YW50EhYKBnBhdXNlZBgGIAEoCFIGcGF1c2VkEhoKCGRlY2xhcmVkGAcgASgIUghkZWNsYXJlZBISCgRu"
    "ZXh0GAggASgDUgRuZXh0Eh4KCmRlZmluaXRpb24YCSABKAxSCmRlZmluaXRpb24SFgoGcmVjb3JkGAog"
    "ASgMUgZyZWNvcmQSHAoJaW5oZXJpdGVkGAsgASgMUglpbmhlcml0ZWQyrQQKB1dvcmtlcnMSPwoET3Bl"
    "bhIaLmVzY2FwZW1lbnQudjEuT3BlblJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLk9wZW5SZXNwb25zZRJA"
    "CgRXb3JrEhkuZXNjYXBlbWVudC52MS5Gcm9tV29ya2VyGhkuZXNjYXBlbWVudC52MS5Gcm9tTGVhZGVy"
    "KAEwARJFCgZSZXBvcnQSHC5lc2NhcGVtZW50LnYxLlJlcG9ydFJlcXVlc3QaHS5lc2NhcGVtZW50LnYx"
    "LlJlcG9ydFJlc3BvbnNlElEKCkNoZWNrcG9pbnQSIC5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXF1"
    "ZXN0GiEuZXNjYXBlbWVudC52MS5DaGVja3BvaW50UmVzcG9uc2USPAoDU2F5EhkuZXNjYXBlbWVudC52"
    "MS5TYXlSZXF1ZXN0GhouZXNjYXBlbWVudC52MS5TYXlSZXNwb25zZRI/CgRXYWl0EhouZXNjYXBlbWVu"
    "dC52MS5XYWl0UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuV2FpdFJlc3BvbnNlEkIKBVN0ZXBzEhsuZXNj"
    "YXBlbWVudC52MS5TdGVwc1JlcXVlc3QaHC5lc2NhcGVtZW50LnYxLlN0ZXBzUmVzcG9uc2USQgoFQ2xv"
    "c2USGy5lc2NhcGVtZW50LnYxLkNsb3NlUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXNwb25z"
    "ZTKuAQoMRGVjbGFyYXRpb25zElQKC1NldERlZmF1bHRzEiEuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0"
    "c1JlcXVlc3QaIi5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVzcG9uc2USSAoHRGVjbGFyZRIdLmVz"
    "Y2FwZW1lbnQudjEuRGVjbGFyZVJlcXVlc3QaHi5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXNwb25zZTLd"
    "AwoEUnVucxJICgdFbnF1ZXVlEh0uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVxdWVzdBoeLmVzY2FwZW1l"
    "bnQudjEuRW5xdWV1ZVJlc3BvbnNlEjwKA0dldBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVz"
    "Y2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPgoFQXdhaXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3Qa"
    "Gi5lc2NhcGVtZW50LnYxLlJ1blJlc3BvbnNlEj8KBExpc3QSGi5lc2NhcGVtZW50LnYxLkxpc3RSZXF1"
    "ZXN0GhsuZXNjYXBlbWVudC52MS5MaXN0UmVzcG9uc2USQgoGQ2FuY2VsEhkuZXNjYXBlbWVudC52MS5S"
    "dW5SZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5DYW5jZWxSZXNwb25zZRJFCgZTaWduYWwSHC5lc2NhcGVt"
    "ZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlNpZ25hbFJlc3BvbnNlEkEKBExvZ3MS"
    "Gi5lc2NhcGVtZW50LnYxLkxvZ3NSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5Mb2dzUmVzcG9uc2UwATLD"
    "AQoJU2NoZWR1bGVzEloKDUVkaXRTY2hlZHVsZXMSIy5lc2NhcGVtZW50LnYxLkVkaXRTY2hlZHVsZXNS"
    "ZXF1ZXN0GiQuZXNjYXBlbWVudC52MS5FZGl0U2NoZWR1bGVzUmVzcG9uc2USWgoNUmVhZFNjaGVkdWxl"
    "cxIjLmVzY2FwZW1lbnQudjEuUmVhZFNjaGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVtZW50LnYxLlJlYWRT"
    "Y2hlZHVsZXNSZXNwb25zZTJfCgpSdW5VcGRhdGVzElEKClJlc2NoZWR1bGUSIC5lc2NhcGVtZW50LnYx"
    "LlJlc2NoZWR1bGVSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVzcG9uc2UyaQoPTmFt"
    "ZWRSdW5VcGRhdGVzElYKClJlc2NoZWR1bGUSJS5lc2NhcGVtZW50LnYxLk5hbWVkUmVzY2hlZHVsZVJl"
    "cXVlc3QaIS5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXNwb25zZTKyAQoHU3RyZWFtcxJUCgtBcHBl"
    "bmRJdGVtcxIhLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5B"
    "cHBlbmRJdGVtc1Jlc3BvbnNlElEKClJlYWRTdHJlYW0SIC5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1S"
    "ZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVzcG9uc2UykAEKCVJ1bkxvb2t1cBI/CgRG"
    "aW5kEhouZXNjYXBlbWVudC52MS5GaW5kUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuRmluZFJlc3BvbnNl"
    "EkIKBVdhdGNoEhsuZXNjYXBlbWVudC52MS5XYXRjaFJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLldhdGNo"
    "UmVzcG9uc2UyqwEKD1dvcmtmbG93VXBkYXRlcxJFCgZVcGRhdGUSHC5lc2NhcGVtZW50LnYxLlNpZ25h"
    "bFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlVwZGF0ZVJlc3BvbnNlElEKCkF3YWl0UmVwbHkSIC5lc2Nh"
    "cGVtZW50LnYxLkF3YWl0UmVwbHlSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVzcG9u"
    "c2UyoQEKBVNpdGVzEksKCE9wZW5TaXRlEh4uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlcXVlc3QaHy5l"
    "c2NhcGVtZW50LnYxLk9wZW5TaXRlUmVzcG9uc2USSwoIU3luY1NpdGUSHi5lc2NhcGVtZW50LnYxLlN5"
    "bmNTaXRlUmVxdWVzdBofLmVzY2FwZW1lbnQudjEuU3luY1NpdGVSZXNwb25zZTJcCgpTaXRlQ2xhaW1z"
    "Ek4KCUNsYWltUnVucxIfLmVzY2FwZW1lbnQudjEuQ2xhaW1SdW5zUmVxdWVzdBogLmVzY2FwZW1lbnQu"
    "djEuQ2xhaW1SdW5zUmVzcG9uc2UyWAoJU2l0ZUNhbGxzEksKCEV4Y2hhbmdlEh4uZXNjYXBlbWVudC52"
    "MS5FeGNoYW5nZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLkV4Y2hhbmdlUmVzcG9uc2VCO1o5Z2l0aHVi"
    "LmNvbS9lc2NhcGVtZW50LWdvL3NjaGVkdWxlci93b3JrZXIvcmVtb3RlL3JlbW90ZXBiYgZwcm90bzM="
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
HandlerWait = _message("escapement.v1.HandlerWait")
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
